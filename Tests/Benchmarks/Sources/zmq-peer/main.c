/* The child processes of stream-benchmark, with PUSH and PULL of libzmq and its default settings.
 *
 *     zmq-peer child receive COUNT         prints its port, and then the number of messages that arrived
 *     zmq-peer child send PORT COUNT SIZE
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

static int receive(void *context, long count) {
    char address[64];
    size_t length = sizeof address;
    void *socket = zmq_socket(context, ZMQ_PULL);
    if (zmq_bind(socket, "tcp://127.0.0.1:*") != 0) return 1;
    if (zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, address, &length) != 0) return 1;
    printf("%s\n", strrchr(address, ':') + 1);
    fflush(stdout);
    /* This call lends the message. zmq_recv would copy it. */
    zmq_msg_t message;
    zmq_msg_init(&message);
    long received = 0;
    while (received < count && zmq_msg_recv(&message, socket, 0) > 0) received++;
    printf("%ld\n", received);
    return zmq_close(socket);
}

static int send_all(void *context, const char *port, long count, size_t size) {
    char address[64];
    snprintf(address, sizeof address, "tcp://127.0.0.1:%s", port);
    void *socket = zmq_socket(context, ZMQ_PUSH), *bytes = calloc(1, size);
    if (!bytes || zmq_connect(socket, address) != 0) return 1;
    for (long number = 0; number < count; number++) {
        if (zmq_send(socket, bytes, size, 0) < 0) return 1;
    }
    return zmq_close(socket);
}

int main(int count, char **words) {
    if (count < 4) return fputs("zmq-peer does not run by itself; pass its path to stream-benchmark\n", stderr), 2;
    void *context = zmq_ctx_new();
    int receives = strcmp(words[2], "receive") == 0;
    if (!receives && count < 6) return 2;
    int error = receives ? receive(context, atol(words[3])) : send_all(context, words[3], atol(words[4]), (size_t)atol(words[5]));
    /* Ending the context waits until the messages are sent. */
    return error || zmq_ctx_term(context) != 0;
}
