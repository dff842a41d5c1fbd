// Exported because all transports are created with a ``BINEndpoint``.
@_exported public import struct BINWire.BINEndpoint
