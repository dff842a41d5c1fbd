// Programs that import only this module use `HTTPCall`, `ClusterDoctor` and `ManagementClient`.
@_exported public import BINHTTPClient
@_exported public import BINLive
@_exported public import BINManagement
