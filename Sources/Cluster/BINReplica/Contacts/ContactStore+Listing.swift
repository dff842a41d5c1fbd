extension ContactStore {
    /// Returns the contacts that are registered at a time, in order of arrival.
    /// - Parameter seconds: the time in seconds since 1970; 0 includes expired contacts.
    public func registered(at seconds: UInt64) -> [ContactHandle] {
        var handles: [ContactHandle] = []
        forEachAoR { aor in
            for handle in contacts(of: aor) where contact(handle)?.isValid(at: seconds) == true {
                handles.append(handle)
            }
        }
        return handles.sorted { $0.serial < $1.serial }
    }

    /// Returns the number of contacts that are registered at a time in seconds since 1970.
    package func registeredCount(at seconds: UInt64) -> Int { hashes.total(at: seconds).count }
}
