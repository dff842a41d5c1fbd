/* Prints the registrations of a cluster as they change: consumer 1=bin:sip1:5555 10 bin:app1:5555 [CHANGES] */
#include <opensips-bin.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
    if (argc < 4) return 2;
    long left = argc > 4 ? atol(argv[4]) : -1;
    osbin_cluster *cluster = osbin_join(argv[1], atoi(argv[2]), argv[3], NULL);
    osbin_task *changes = osbin_changes(cluster, OSBIN_CONTACTS);
    int count = 0;
    while (left && ((count = osbin_next(changes, -1)) > 0 || count == OSBIN_AGAIN)) {
        for (int i = 0; i < count && left; i++, left--) {
            const char *aor = osbin_text(changes, i, "contact.aor", NULL);
            printf("%s", osbin_text(changes, i, "change", NULL));
            if (aor) printf(" %s %s", aor, osbin_text(changes, i, "contact.contact", NULL));
            printf("\n");
        }
        fflush(stdout);
    }
    if (count < 0) fprintf(stderr, "%s\n", osbin_message(changes));
    osbin_free(changes);
    osbin_close(cluster);
    return count < 0;
}
