/// The place where a service reports what happens.
package protocol EventOutput: Sendable {
    /// Whether the reader has closed the output. Services then end.
    var isClosed: Bool { get }

    func show(_ report: EventReport)
    /// Reports something that is not an event of the cluster, such as a failure of the service itself.
    func complain(_ sentence: String)
}
