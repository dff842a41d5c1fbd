/* Makes the calls of a C program, for Tests/Benchmarks/bindings: reader packets|changes|decode FILE PATH… */
#include <opensips-bin.h>
#include <stdio.h>
#include <string.h>

static size_t total;

/* Reads some members of each record of a task. */
static int drain(osbin_task *task, char **paths) {
    int count;
    while ((count = osbin_next(task, -1)) > 0 || count == OSBIN_AGAIN) {
        for (int record = 0; record < count; record++) {
            for (char **path = paths; *path; path++) {
                size_t length;
                osbin_text(task, record, *path, &length);
                total += length;
            }
        }
    }
    if (count < 0) fprintf(stderr, "%s\n", osbin_message(task));
    osbin_free(task);
    return count;
}

/* Decodes a file with packets of one length. */
static int decode(const char *path, char **paths) {
    static unsigned char packet[1 << 16];
    FILE *file = fopen(path, "rb");
    if (!file || !fread(packet, 8, 1, file)) return 1;
    const size_t length = packet[4] | packet[5] << 8;
    rewind(file);
    osbin_decoder *decoder = osbin_decoder_new(NULL);
    int code = 0;
    while (!code && fread(packet, length, 1, file)) code = drain(osbin_decode(decoder, packet, length), paths);
    return code;
}

int main(int argc, char **argv) {
    if (argc < 4) return 2;
    const char *file = argv[2];
    int code;
    if (!strcmp(argv[1], "packets")) {
        code = drain(osbin_read(&file, 1, NULL), argv + 3);
    } else if (!strcmp(argv[1], "changes")) {
        code = drain(osbin_read_changes(&file, 1, 0, NULL), argv + 3);
    } else {
        code = decode(file, argv + 3);
    }
    return code || !total;
}
