import BINManagement
import BINWeb

extension Agent {
    /// The present rule for the port. A user who may use the server's management interface may also read through the agent.
    var access: HTTPAccess {
        var access = operations.settings.current.access
        access.mayRead = { user in self.localServer?.server?.client.address.admits(user) == true }
        return access
    }
}
