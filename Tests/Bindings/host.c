/* Uses the library as a careless host would, and checks that the host's signals stay as they are. */
#include <assert.h>
#include <opensips-bin.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

static int end(osbin_task *task) {
    int code;
    while ((code = osbin_next(task, -1)) > 0 || code == OSBIN_AGAIN) {}
    assert((code == OSBIN_END) == !*osbin_message(task));
    osbin_free(task);
    return code;
}

int main(int argc, char **argv) {
    struct sigaction before[32] = {0}, after;
    for (int number = 1; number < 32; number++) sigaction(number, NULL, &before[number]);

    osbin_free(NULL), osbin_close(NULL), osbin_decoder_free(NULL);
    assert(osbin_next(NULL, 0) == OSBIN_INVALID && osbin_fd(NULL) == -1 && !osbin_text(NULL, 0, NULL, NULL));
    assert(end(osbin_encode(NULL)) == OSBIN_INVALID && end(osbin_encode("[[[")) == OSBIN_INVALID);
    assert(end(osbin_read(NULL, 1, NULL)) == OSBIN_INVALID && end(osbin_changes(NULL, 0)) == OSBIN_INVALID);

    osbin_task *packets = osbin_read((const char *const *)argv + 1, argc - 1, NULL);
    struct pollfd waiting = {osbin_fd(packets), POLLIN, 0};
    assert(poll(&waiting, 1, -1) == 1 && osbin_next(packets, 0) > 0);
    assert(!osbin_text(packets, -1, "time", NULL) && osbin_integer(packets, 0, "fields.none.3", -7) == -7);
    osbin_task *encoded = osbin_encode(osbin_text(packets, 0, "", NULL));
    assert(osbin_next(encoded, 0) == 1);
    size_t length;
    const char *bytes = osbin_text(encoded, 0, "packet", &length);
    assert((int64_t)length == osbin_integer(packets, 0, "length", 0) && !memcmp(bytes, "P4CK", 4));
    osbin_decoder *decoder = osbin_decoder_new(NULL);
    assert(end(osbin_decode(decoder, bytes, length)) == OSBIN_END);
    assert(end(osbin_decode(decoder, bytes, length - 1)) == OSBIN_MALFORMED);
    assert(end(osbin_feed(decoder, NULL, 5)) == OSBIN_INVALID);
    osbin_decoder_free(decoder), osbin_free(encoded), osbin_free(packets);

    osbin_cluster *servers = osbin_test_servers(2, NULL);
    osbin_task *opened = osbin_opened(servers);
    assert(osbin_next(opened, -1) == 1);
    const char *nodes = osbin_text(opened, 0, "servers", NULL), *address = osbin_text(opened, 0, "address", NULL);
    osbin_close(osbin_join(nodes, 9, address, NULL));
    osbin_cluster *cluster = osbin_join(nodes, -1, address, "{\"timeout\": 1e300}");
    assert(end(osbin_opened(cluster)) == OSBIN_INVALID);
    osbin_close(cluster);
    cluster = osbin_join(nodes, 9, address, NULL);
    assert(end(osbin_register(cluster, NULL, "sip:a", INT64_MAX)) == OSBIN_INVALID);
    assert(end(osbin_set_profile(cluster, "calls", "a", INT64_MIN)) < OSBIN_AGAIN);
    assert(end(osbin_publish(cluster, "[{\"aor\":\"a\",\"contact\":\"sip:a\",\"expires\":18446744073709551615}]")) == OSBIN_REFUSED);
    osbin_task *changes = osbin_changes(cluster, 0);
    osbin_close(servers), osbin_close(cluster);
    assert(end(changes) != OSBIN_AGAIN);
    osbin_free(opened);

    for (int number = 1; number < 32; number++) {
        assert(sigaction(number, NULL, &after) == 0 && after.sa_handler == before[number].sa_handler);
    }
    puts("ok");
}
