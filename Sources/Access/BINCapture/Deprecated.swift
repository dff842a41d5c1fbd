@_exported public import struct BINWire.IPAddress
@_exported public import struct BINWire.IPEndpoint

// Former names, which released programs use.

@available(*, deprecated, renamed: "IPEndpoint")
public typealias Endpoint = IPEndpoint
