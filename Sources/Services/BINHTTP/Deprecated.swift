public import BINNode
@_exported public import BINWeb
import BINWire
import NIOCore

// Former names, which released programs use.

extension HTTPCall {
    @available(*, deprecated, message: "pass a HostAndPort")
    public init(host: String, port: Int) {
        self.init(HostAndPort(host, port))
    }

    @available(*, deprecated, message: "use server.host")
    public var host: String {
        get { server.host }
        set { server.host = newValue }
    }

    @available(*, deprecated, message: "use server.port")
    public var port: Int {
        get { server.port }
        set { server.port = newValue }
    }
}

extension HTTPListener.Configuration {
    @available(*, deprecated, message: "pass a HostAndPort")
    public init(host: String, port: Int) {
        self.init(HostAndPort(host, port))
    }

    @available(*, deprecated, message: "use address.host")
    public var host: String {
        get { address.host }
        set { address.host = newValue }
    }

    @available(*, deprecated, message: "use address.port")
    public var port: Int {
        get { address.port }
        set { address.port = newValue }
    }
}

extension ClusterSite {
    @available(*, deprecated, message: "use init(_:metrics:problem:)")
    @_disfavoredOverload
    public init(_ node: ClusterNode, metrics: PrometheusRegistry, trouble: @escaping @Sendable () async -> String?) {
        self.init(node, metrics: metrics, problem: trouble)
    }
}

extension HTTPResponse.Body {
    @available(*, deprecated, message: "pass a function that writes the parts")
    public static func stream(_ parts: AsyncStream<[UInt8]>) -> Self {
        .stream { write in for await part in parts { try await write(ByteBuffer(bytes: part)) } }
    }
}
