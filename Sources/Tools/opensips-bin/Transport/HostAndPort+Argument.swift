public import ArgumentParser
import BINProvisioning
public import BINWire

extension HostAndPort: ExpressibleByArgument {
    public init?(argument text: String) { self.init(httpAddress: text) }
}
