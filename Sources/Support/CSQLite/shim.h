// SQLite of the system: https://sqlite.org. Debian and Ubuntu have its headers in libsqlite3-dev.
#include <sqlite3.h>
