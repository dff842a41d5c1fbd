#if Redis
    /// Escapes `}` in names, because Redis computes the hash slot of a key `KIND:{NAME}` from the text in braces.
    enum RedisKey {
        static func escape(_ name: String) -> String {
            name.replacing("%", with: "%25").replacing("}", with: "%7D")
        }

        static func unescape(_ name: some StringProtocol) -> String {
            String(name).replacing("%7D", with: "}").replacing("%25", with: "%")
        }
    }
#endif
