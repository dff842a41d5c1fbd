// The messages about the server as a whole: crashes, memory, workers and databases.

extension LogMessage {
    private static let stopped =
        "The whole server stops. It loses the phones and calls that no other node or database has."
    private static let backtrace =
        "Get a backtrace from the core dump ('coredumpctl gdb opensips', then 'bt full'), and look for a fix in the "
        + "latest release of the branch. A replicated packet can crash each node in turn."
    private static let allocators = "core:*alloc* core:*_free* core:*_frag*"

    static let crashes: [LogMessage] = [
        Self(
            "host:*", "*out of memory: kill*(opensips)|*opensips.service: *oom", .serverCrash, .critical,
            topic: .crash,
            "The kernel has killed a process of the server, because the memory of the host was used up.",
            effect: stopped, next: "Lower -m and -M, or give the host or the container more memory."),
        Self(
            allocators,
            "freeing already freed|bad pointer * (out of memory block|qm_*overwritten|*double free|dangling ",
            .serverCrash, .critical, topic: .crash,
            "The server has found its memory corrupted, by a bug such as a double free. It mostly crashes on that.",
            effect: stopped, next: "The line names the place in the source. " + backtrace),
        Self(
            "core:sig_usr", "segfault in ", .serverCrash, .critical, topic: .crash,
            "A process of the server has crashed with a segfault (signal 11).", effect: stopped, next: backtrace),
        Self(
            "core:handle_sigs host:systemd", "child process * exited by a signal 9$|*code=killed, status=9/",
            .serverCrash, .critical, topic: .crash, "A process of the server was killed (signal 9).", effect: stopped,
            next: "Look in the log of the kernel for the OOM killer, and for a service manager that gave up waiting."),
        Self(
            "core:sig_alarm_abort", "*shutdown timeout triggered", .serverCrash, .warning, topic: .crash,
            "The server did not stop in time, and has aborted itself.",
            effect: "It may not have written its last changes to the database.",
            next: "Look for a slow database or a blocked worker before the stop. " + backtrace),
        Self(
            "core:handle_sigs", "child process * exited by a signal %", .serverCrash, .critical, topic: .crash,
            "A process of the server has crashed{ with signal DETAIL}.", effect: stopped, next: backtrace),
        Self(
            "host:*", "*]: segfault at|*] general protection|*code=dumped|*) of user * dumped core|*result 'core-dump'",
            .serverCrash, .critical, topic: .crash, "A process of the server has crashed.", effect: stopped,
            next: backtrace),
        Self(
            "core:handle_worker core:handle_tcp_worker core:handle_tcp_child core:handle_ser_child core:receive_fd "
                + "core:handle_sigs", "dead child|dead tcp |eof on |terminating due to sigchld", .serverCrash,
            .warning, topic: .crash, after: [.start],
            "A process of the server has ended unexpectedly. Unless the server was being stopped, it has crashed.",
            effect: stopped, next: "With log_level 3, the next lines name the signal. " + backtrace),
        Self(
            "dialog:*", "bogus ref ", .serverError, .warning, after: [.crash],
            "The server has released a call more often than it held it, which is a bug.",
            effect: "Its memory can be corrupted, and a crash often follows.",
            next: "Run the latest release of the branch. " + restartCost),
    ]

    private static let moreShared =
        "Find what fills the memory, and restart the server with a larger -m. " + restartCost
    private static let morePrivate =
        "Look for a leak with the statistics pkmem:, and restart the server with a larger -M. " + restartCost
    private static let dropsRecords = "It drops the phones and calls that it is sent, and fails requests."

    static let memory: [LogMessage] = [
        Self(
            allocators, "not enough free shm memory|not enough shared memory|not enough free shared memory",
            .outOfMemory, .critical, topic: .sharedMemory, "The shared memory of the server was used up.",
            effect: dropsRecords, next: moreShared),
        Self(
            allocators, "not enough free pkg memory", .outOfMemory, .critical, topic: .privateMemory,
            "The private memory (pkg) of a process of the server was used up.",
            effect: "That process fails requests, and drops the changes that it should send or apply.",
            next: morePrivate),
        Self(
            allocators, "not enough free rpm memory", .outOfMemory, .critical, topic: .sharedMemory,
            "The restart-persistent memory of the server was used up.", effect: "The server drops what it keeps there.",
            next: "Raise restart_persistency_size. " + restartCost),
        Self(
            allocators, "not enough conti* free shm", .outOfMemory, .warning, topic: .sharedMemory,
            "The shared memory of the server is nearly used up, or split into small pieces.",
            effect: "Requests wait while the server joins the pieces, and fail if that is not enough.", next: moreShared
        ),
        Self(
            allocators, "not enough conti* free pkg|not enough free memory, will at", .outOfMemory, .warning,
            topic: .privateMemory,
            "The private memory (pkg) of a process is nearly used up, or split into small pieces.",
            effect: "Requests wait while the process joins the pieces, and fail if that is not enough.",
            next: morePrivate),
        // A misread length asks for more memory than any server has.
        Self(
            "*:*", "no more sh*mem|no more shm|out of sh*mem|no sh* mem|not enough sh* mem|shm * failure|no more share",
            .outOfMemory, .critical, topic: .sharedMemory, after: [.layout],
            "The shared memory of the server was used up.",
            effect: dropsRecords, next: moreShared),
        Self(
            "*:*", "no more pkg|out of pkg|no pkg mem|no more private mem|no private mem|pkg *alloc failed",
            .outOfMemory, .critical, topic: .privateMemory, after: [.layout],
            "The private memory (pkg) of a process of the server was used up.",
            effect: "That process fails requests, and drops the changes that it should send or apply.",
            next: morePrivate),
        Self(
            "*:*", "oom$|oom!|oom,|oom |out of mem|no more mem|no memory left", .outOfMemory, .critical,
            topic: .sharedMemory,
            after: [.privateMemory, .layout], "The server could not get memory.", effect: dropsRecords,
            next: "The statistics shmem: and pkmem: show which kind is used up. Raise -m or -M. " + restartCost),
    ]

    private static let tickers = "core:timer_ticker core:utimer_ticker"
    private static let lateEffect =
        "SIP requests and retransmissions wait. Late PINGs make other nodes call the link down."
    private static let findBlock =
        "While it lasts, 'opensips-cli -x trap' shows what each worker waits for: often a database, DNS, a connection "
        + "to a dead host, or a lock. If the workers are only busy, add workers."

    static let workers: [LogMessage] = [
        Self(
            tickers, "*already scheduled*(now ??? ms)|*already scheduled*(now ???? ms)", .blockedWorkers, .notice,
            after: [.workers], "Timers were late in the first seconds after the start.",
            effect: "None if that ends when the modules have loaded their data."),
        Self(
            tickers, "*task <%> already scheduled ??? ms ago", .blockedWorkers, .warning, topic: .workers,
            after: memoryTopics.union([.crash]), threshold: 3,
            "The timer {DETAIL }was late, because the workers of the server were busy or blocked.", effect: lateEffect,
            next: findBlock),
        Self(
            tickers + " core:handle_timer_job",
            "*task <%> already scheduled|*job <%> has a ???????* us delay|writing failed", .blockedWorkers, .warning,
            topic: .workers, after: memoryTopics.union([.crash]),
            "The timer {DETAIL }did not run in time, because the workers of the server were blocked or overloaded.",
            effect: lateEffect, next: findBlock),
        Self(
            "core:handle_timer_job", "*job <%> has a * delay in execution", .blockedWorkers, .notice,
            after: [.workers, .crash], "The timer {DETAIL }ran late by less than a second.",
            effect: "None if that is rare, as at a start.", next: "If it recurs, add timer_workers."),
        Self(
            "core:*ipc_send_job core:send_fd core:send_all core:send2worker core:send2child core:handle_new_connect "
                + "core:handle_tcpconn_ev core:handle_worker",
            "blocking detected|sending job type|sendmsg *temporarily unavailable|sendmsg would block|send_fd failed"
                + "|no tcp worker|no children available",
            .blockedWorkers, .warning, topic: .workers, after: [.crash, .descriptors],
            "A process of the server could not hand work to another one, which does not read its queue.",
            effect: "That work is dropped. It can be a SIP message, a change of another node, or a part of a sync.",
            next: findBlock + " If this happens in a sync, raise net.unix.max_dgram_qlen."),
        Self(
            "core:handle_new_connect core:tcpconn_new", "maximum number of connections exceeded", .serverError,
            .warning, topic: .descriptors, "The server has reached tcp_max_connections, and refuses new connections.",
            effect: "Phones cannot connect over TCP or TLS. Links between nodes count towards the same limit.",
            next: "Raise tcp_max_connections and open_files_limit. " + restartCost),
        Self(
            "core:handle_new_connect core:tcp* core:io_watch_add core:receive_fd proto_bin*:*",
            "failed to accept*too many open files|socket*too many open files|[*] maximum fd number exceeded",
            .serverError, .warning, topic: .descriptors, "The server has run out of file descriptors.",
            effect: "It cannot open or accept connections, neither for SIP nor for other nodes.",
            next: "Raise open_files_limit, and LimitNOFILE of the service. " + restartCost),
        Self(
            "core:io_watch_* core:io_wait_loop_*", "", .serverError, .warning, after: [.crash, .descriptors, .link],
            "The server has lost track of a connection in its event loop. The lines do not show its protocol.",
            effect: "None if that is rare. If it floods the log, the process spins, and all TCP connections stall.",
            next: "Look for a TCP peer that does not answer, and run the latest release of the branch."),
    ]

    static let databases: [LogMessage] = [
        Self(
            "db_*:*connect* db_*:*new_con* cachedb_*:*connect* core:db_do_init", "", .serverError, .warning,
            topic: .database,
            "The server could not connect to its database.",
            effect: "Workers wait for it, and changes are not stored. At a start, the server gives up.",
            next: "Check that the database runs, and the URL, the login and the firewall."),
        Self(
            "db_*:*",
            // The words of MySQL, PostgreSQL, SQLite, Oracle and ODBC.
            "driver error*duplicate entry|*duplicate key value violates|insert query failed unique constraint|"
                + "query failed: unique constraint|driver: ora-00001|unixodbc:*duplicate|unixodbc:*unique constraint",
            .serverError, .warning,
            topic: .database,
            "The database has refused a row that it already has.",
            effect: "That write is lost. The usual cause is that several nodes write the same records to one table.",
            next:
                "Give each node its own table, or let one node write: see skip_replicated_db_ops of usrloc, and cluster_be_active_shtag of presence."
        ),
        Self(
            "db_*:* core:db_do_* usrloc:db_*_ucontact usrloc:wb_timer",
            "driver error|error while submitting query|inserting contact in|updating database failed|updating contact in db",
            .serverError, .warning, topic: .database, "A query to the database has failed.",
            effect: "The database lacks that change, or the server lacks that answer.",
            next: "The line of the driver has the reason. Look in the log of the database, too."),
    ]
}
