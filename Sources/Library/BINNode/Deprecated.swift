// Programs that import only this module use `ServerManagement` and `ManagementError`.
@_exported public import BINManagement
