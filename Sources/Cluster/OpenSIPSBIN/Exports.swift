// The values in the signatures of `Cluster`.
@_exported public import struct BINMessages.AddressOfRecord
@_exported public import struct BINMessages.BranchFlags
@_exported public import struct BINMessages.Contact
@_exported public import struct BINMessages.ContactFlags
@_exported public import struct BINMessages.ContactID
@_exported public import struct BINMessages.ContactKey
@_exported public import enum BINMessages.ContactMatching
@_exported public import struct BINMessages.KeyValues
@_exported public import enum BINMessages.PipeAlgorithm
@_exported public import struct BINMessages.PipeCount
@_exported public import struct BINMessages.PipeFlags
@_exported public import struct BINMessages.ProfileCount
@_exported public import struct BINMessages.Release
@_exported public import struct BINMessages.SIPMethods
@_exported public import struct BINReplica.ChangeCursor
@_exported public import enum BINReplica.ClusterChange
@_exported public import struct BINReplica.ClusterGap
@_exported public import enum BINReplica.ClusterRecord
@_exported public import struct BINReplica.Dialog
@_exported public import struct BINReplica.PipeRecord
@_exported public import struct BINReplica.ProfileLink
@_exported public import struct BINReplica.ProfileRecord
@_exported public import struct BINReplica.ReplicaTime

#if TLS
    @_exported public import struct BINTransport.CertificateFingerprint
    @_exported public import struct BINTransport.TLSOptions
#endif
