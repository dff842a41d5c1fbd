/// The work for which test vectors test another implementation.
package enum VectorRole: Equatable {
    /// The program gets packets, and returns their fields or refuses them.
    /// If `comparingReasons` is true, a refusal must also state the expected reason and offset.
    case decoder(comparingReasons: Bool)
    /// The program gets the fields of valid packets, and returns their bytes.
    case encoder
}
