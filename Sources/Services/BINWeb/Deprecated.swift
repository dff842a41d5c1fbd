// Programs that import only this module use `HTTPCall`, `EtcdOwnership`, `ClusterDoctor` and `ManagementClient`.
@_exported public import BINEtcd
@_exported public import BINHTTPClient
@_exported public import BINManagement
@_exported public import BINQuestions
