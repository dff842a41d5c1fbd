#include "packet.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zlib.h>

enum { BATCH = 65536 };

typedef struct {
    uint32_t size, checksum;
    unsigned char payload[2 * BATCH];
} frame;

static uint32_t packet_length(const unsigned char *packet) {
    uint32_t length;
    memcpy(&length, packet + 4, sizeof length);
    return length;
}

int c_deflate_send(const uint8_t *packets, size_t size, uint64_t rounds, const uint8_t *dictionary, unsigned length, uint16_t port) {
    static frame out;
    z_stream stream = {0};
    int fd, error = c_dial(port, &fd);
    if (error) return error;
    if (deflateInit2(&stream, 6, Z_DEFLATED, -15, 8, Z_DEFAULT_STRATEGY) != Z_OK) return ENOMEM;
    while (rounds-- > 0) {
        for (size_t start = 0, end = 0; start < size; start = end) {
            while (end < size && end - start + packet_length(packets + end) <= BATCH) end += packet_length(packets + end);
            if (deflateReset(&stream) != Z_OK || deflateSetDictionary(&stream, dictionary, length) != Z_OK) return EPROTO;
            stream.next_in = (Bytef *)packets + start;
            stream.avail_in = (uInt)(end - start);
            stream.next_out = out.payload;
            stream.avail_out = sizeof out.payload;
            if (deflate(&stream, Z_FINISH) != Z_STREAM_END) return EPROTO;
            out.size = (uint32_t)stream.total_out;
            out.checksum = (uint32_t)crc32(0, packets + start, (uInt)(end - start));
            if ((error = c_write_all(fd, (const char *)&out, 8 + out.size))) return error;
        }
    }
    deflateEnd(&stream);
    close(fd);
    return 0;
}

int c_inflate_receive(const uint8_t *dictionary, unsigned length, int listener, uint64_t count, c_received *result) {
    static frame in;
    static unsigned char packets[BATCH + 8];
    z_stream stream = {0};
    int fd = accept(listener, NULL, NULL);
    if (fd < 0) return errno;
    if (inflateInit2(&stream, -15) != Z_OK) return ENOMEM;
    while (result->packets < count) {
        if (recv(fd, &in, 8, MSG_WAITALL) != 8 || in.size > sizeof in.payload) return EPROTO;
        if (recv(fd, in.payload, in.size, MSG_WAITALL) != (ssize_t)in.size) return EPROTO;
        if (inflateReset(&stream) != Z_OK || inflateSetDictionary(&stream, dictionary, length) != Z_OK) return EPROTO;
        stream.next_in = in.payload;
        stream.avail_in = in.size;
        stream.next_out = packets;
        stream.avail_out = BATCH;
        if (inflate(&stream, Z_FINISH) != Z_STREAM_END || crc32(0, packets, (uInt)stream.total_out) != in.checksum) return EPROTO;
        for (size_t start = 0; start < stream.total_out; start += packet_length(packets + start)) {
            c_packet open;
            c_text capability;
            int32_t type;
            if (c_open(&open, (char *)packets + start, (int)packet_length(packets + start), &capability, &type) != C_OK) return EPROTO;
            result->packets++;
        }
    }
    inflateEnd(&stream);
    close(fd);
    return 0;
}
