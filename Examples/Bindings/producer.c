/* Registers a phone and counts calls: producer 1=bin:sip1:5555 10 bin:app1:5555 [TIMES] */
#include <opensips-bin.h>
#include <stdio.h>
#include <stdlib.h>

/* Waits for a task, frees it, and returns whether it succeeded. */
static int done(osbin_task *task) {
    int code;
    while ((code = osbin_next(task, -1)) > 0 || code == OSBIN_AGAIN) {}
    if (code < 0) fprintf(stderr, "%s\n", osbin_message(task));
    osbin_free(task);
    return code == OSBIN_END;
}

int main(int argc, char **argv) {
    if (argc < 4) return 2;
    osbin_cluster *cluster = osbin_join(argv[1], atoi(argv[2]), argv[3], NULL);
    int ok = 1;
    for (int times = argc > 4 ? atoi(argv[4]) : 1; ok && times > 0; times--) {
        ok = done(osbin_register(cluster, "sip:alice@example.org", "sip:alice@192.0.2.1", 600)) &&
             done(osbin_set_profile(cluster, "tenant", "acme", 12));
    }
    osbin_close(cluster);
    return !ok;
}
