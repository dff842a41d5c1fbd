/*
 * libopensips-bin: follow, publish, decode and encode the cluster traffic of OpenSIPS.
 * Build with `pkg-config --cflags --libs opensips-bin`.
 *
 * Tasks. Each operation returns a task at once, never NULL. osbin_next() then gives its records in batches, its end, or its
 * error. Free each task with osbin_free(), which also cancels it. The library copies all arguments.
 *
 * Records are JSON objects, as `opensips-bin inspect --json` and `watch --json` print them. osbin_text() and osbin_integer()
 * read their members without a JSON library.
 *
 * Options are a JSON object, or NULL. An unknown option is an error.
 *
 * Threads. Any thread may use a cluster or a decoder. Only one thread at a time may use a task. The library starts threads
 * of its own, which block all signals. It changes no signal handler, and never calls back. dlclose() leaves it loaded.
 *
 * fork(). Threads do not survive it. If the parent has made a task that is not of a decoder or of osbin_encode(), all such
 * tasks fail in the child with OSBIN_FORKED. So fork first, as OpenSIPS does, or exec.
 */
#ifndef OPENSIPS_BIN_H
#define OPENSIPS_BIN_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct osbin_task osbin_task;
typedef struct osbin_cluster osbin_cluster;
typedef struct osbin_decoder osbin_decoder;

enum osbin_code {
    OSBIN_END = 0,            /* The task has succeeded, and has no more records. */
    OSBIN_AGAIN = -1,         /* Nothing came in time, or a signal came. The task goes on. */
    OSBIN_INVALID = -2,       /* An argument or option is wrong. */
    OSBIN_UNAVAILABLE = -3,   /* The cluster or the capture cannot be reached or read. */
    OSBIN_REFUSED = -4,       /* Servers would refuse a value, so nothing was sent. */
    OSBIN_NOT_CONFIRMED = -5, /* Some servers may lack the change. Repeating it is safe. */
    OSBIN_STALE = -6,         /* The copy of the cluster's records did not become current in time. */
    OSBIN_ENDED = -7,         /* The cluster was left. */
    OSBIN_MALFORMED = -8,     /* The bytes are not a valid packet. */
    OSBIN_FORKED = -9         /* This process is the child of a fork(). */
};

/* The kinds of records, as bits. 0 means all. */
enum osbin_kind { OSBIN_CONTACTS = 1, OSBIN_DIALOGS = 2, OSBIN_PROFILES = 4, OSBIN_PIPES = 8 };

/* Tasks */

/* Waits up to timeout_ms, or without limit if that is negative. Returns the number of records in the next batch, or an
 * osbin_code. After an error, record 0 has `message`, and `nodes`, `field`, `offset` and `reason` where they apply. */
int osbin_next(osbin_task *task, int timeout_ms);

/* Returns a descriptor that is readable when osbin_next() would not wait; -1 if there is none. The task owns it. */
int osbin_fd(osbin_task *task);

/* Returns the error of a task as a sentence; "" if it has none. */
const char *osbin_message(osbin_task *task);

/* Takes NULL, too. */
void osbin_free(osbin_task *task);

/* Records. Results are valid until the next osbin_next() or osbin_free() of their task, and end with a zero byte. A path has
 * names and indices, such as "contact.aor" or "fields.chunks.0.contact". `length` may be NULL. */

/* Returns the bytes of a text, also of one that JSON shows as {"hex": …}, or any other value as JSON; NULL if it is missing or
 * null. The path "" gives the record. */
const char *osbin_text(osbin_task *task, int record, const char *path, size_t *length);

/* Returns a whole number, the length of a list, or 1 and 0 for true and false; `fallback` for anything else, such as `time`.
 * Cast an id to uint64_t. Records of packets lack the texts that the command line adds for large ids, such as contactIdText. */
int64_t osbin_integer(osbin_task *task, int record, const char *path, int64_t fallback);

/* Returns the whole batch, one line of JSON per record. */
const char *osbin_lines(osbin_task *task, size_t *length);

/* Packets */

/* Creates a decoder, which learns the release of each sender. Options: release; framing, "2.1", "2.2" or "2.3". */
osbin_decoder *osbin_decoder_new(const char *options);
void osbin_decoder_free(osbin_decoder *decoder);

/* Gives the record of one whole packet. */
osbin_task *osbin_decode(osbin_decoder *decoder, const void *bytes, size_t length);

/* Gives the packets that the next bytes of a connection complete. One with unreadable fields has the member `error`. After
 * OSBIN_MALFORMED, the connection is of no more use. */
osbin_task *osbin_feed(osbin_decoder *decoder, const void *bytes, size_t length);

/* Gives one record, whose text `packet` has the bytes for the record of a packet. */
osbin_task *osbin_encode(const char *record);

/* Captures: pcap or pcapng, also compressed. Several files are merged by time. */

/* Gives the packets, and a record with `notice` wherever the capture lacks bytes. Options: release; select, a list of field
 * names. With select, each record that is not a notice is a list of their values. There is one for each packet or synced record
 * that has all of them, which is several times as fast. The names time and, beside others, message mean those of the packet. */
osbin_task *osbin_read(const char *const *paths, size_t count, const char *options);

/* Gives the changes, like osbin_changes(). Options: release, cluster, and those of osbin_some_changes(). */
osbin_task *osbin_read_changes(const char *const *paths, size_t count, unsigned kinds, const char *options);

/* Clusters. Opening one returns at once, and its tasks wait until it is open. */

/* Uses agents such as "sip1:5580, sip2:5580", or that of this machine for NULL. The servers do not notice the program. Options:
 * token, timeout in seconds, skips_down_servers, tables, log; for https://, the PEM files trust, certificate and key. */
osbin_cluster *osbin_connect(const char *agents_or_null, const char *options);

/* Joins servers such as "1=bin:sip1:5555, 2=bin:sip2:5555" as a node that listens on an address. Options: cluster, release,
 * timeout in seconds, skips_down_servers, tables, matches_call_id, sip_address, bind_address, queue_limit in bytes, log; for
 * bins:, the PEM files certificate, key and trust. A new node can make servers delete calls. So if they share dialogs, the agent
 * of this machine must show that joining is harmless, or the option allow_dialog_sync must be true. */
osbin_cluster *osbin_join(const char *servers, int32_t id, const char *address, const char *options);

/* Follows the server of this machine without joining. `management` is its interface, or NULL to find it. */
osbin_cluster *osbin_observe(const char *management, const char *options);

/* Starts stand-ins for servers, for tests. Publishing, counters and questions then act on these servers. Option: release. */
osbin_cluster *osbin_test_servers(int count, const char *options);

/* Ends when the cluster is open. For test servers, it gives a record with `servers` and `address` to join them as node 9. */
osbin_task *osbin_opened(osbin_cluster *cluster);

/* Gives the messages of a cluster that has the option log, with `level`, `message` and `details`. The latest 256 wait for it.
 * Call it once. Without that option, errors go to the standard error. */
osbin_task *osbin_log(osbin_cluster *cluster);

/* Leaves the cluster, waits until its port is free, and frees it. Its tasks end, and must still be freed. Takes NULL, too. */
void osbin_close(osbin_cluster *cluster);

/* Gives the present records, then each change. `change` is added, updated, removed or expired, with `kind`, `id` and a member
 * named like the kind. Or it is stale, with `reason`: changes may be missing until the next one that is current.
 *
 * Each has `time`, in seconds since 1970. Where they apply, it also has `node`; `previous`, the record before an update; `found`, if
 * only a read of the state has shown it, and then `not_before`; `replaced`, if a removed contact is added again with another
 * Call-ID, and on that one `replaces` with the former id. */
osbin_task *osbin_changes(osbin_cluster *cluster, unsigned kinds);

/* The same without other contacts than those of the option aors, and without other dialogs than those of call_ids.
 *
 * Through an agent, changes have a `cursor`, and the option after goes on from one. If that is impossible, the stream begins with a
 * stale that has `reset`: forget all records. The calls that have ended meanwhile follow, some perhaps again, and then the records. */
osbin_task *osbin_some_changes(osbin_cluster *cluster, unsigned kinds, const char *options);

/* Questions wait until the copy is current. Records have the form of added changes, and sums have `count`. */
osbin_task *osbin_records(osbin_cluster *cluster, unsigned kinds);
osbin_task *osbin_contacts(osbin_cluster *cluster, const char *aor, const char *table_or_null);
osbin_task *osbin_profile_size(osbin_cluster *cluster, const char *name, const char *value_or_null);
osbin_task *osbin_pipe_count(osbin_cluster *cluster, const char *name);

/* Gives one record with `current`, `reason`, and `servers` with id, state, address, release and tags. The kinds 0 mean those in
 * use. */
osbin_task *osbin_status(osbin_cluster *cluster, unsigned kinds);

/* Publishing ends when the servers have confirmed it. Tasks that run at the same time have no order. */

/* Registers a contact for some seconds, or removes it if these are 0. An AoR such as "sip:alice@example.org" gets the form of
 * the servers. */
osbin_task *osbin_register(osbin_cluster *cluster, const char *aor, const char *uri, int64_t seconds);

/* `contacts` is a JSON list of objects with aor, contact, and expires or lifetime, and any other fields of a contact. If one would be
 * refused, none is sent. osbin_check() never publishes. */
osbin_task *osbin_publish(osbin_cluster *cluster, const char *contacts);
osbin_task *osbin_remove(osbin_cluster *cluster, const char *contacts);
osbin_task *osbin_check(osbin_cluster *cluster, const char *contacts);

/* Publishes contacts, and keeps them registered until osbin_remove() or osbin_close(), also through restarts of the servers.
 * Each renewal gives a contact the time that it has left now. */
osbin_task *osbin_hold(osbin_cluster *cluster, const char *contacts);

/* The library repeats a count until it is 0. The algorithm of a pipe has its name in scripts; NULL means TAILDROP. */
osbin_task *osbin_set_profile(osbin_cluster *cluster, const char *name, const char *value_or_null, int64_t count);
osbin_task *osbin_set_pipe(osbin_cluster *cluster, const char *name, int64_t count, int64_t limit, const char *algorithm);

/* Signals. Gives the present gateways and entries of the shared cache, then their changes and the messages of scripts. `signal` is
 *   message, with node, text, tag and request;
 *   gateway, with module, partition, set, name and state: working, failed, off or removed;
 *   cache, with collection, key, expires and value, which is null for an entry that is gone;
 *   stale with reason, or current, as for changes.
 * Later versions may add others. Option: kinds, a list of the first three. */
osbin_task *osbin_signals(osbin_cluster *cluster, const char *options);

/* Sends a generic message to the script of a server. With the tag of a request, it is the reply to that. */
osbin_task *osbin_send(osbin_cluster *cluster, int32_t server, const char *text, const char *tag_or_null);

/* Sends one, and gives a record with the `text` of the reply. */
osbin_task *osbin_request(osbin_cluster *cluster, int32_t server, const char *text);

/* Only through agents. Their shared state: a record with `value`, which may be null. NULL deletes, and 0 seconds mean no end. */
osbin_task *osbin_shared_value(osbin_cluster *cluster, const char *key);
osbin_task *osbin_share(osbin_cluster *cluster, const char *key, const char *value_or_null, int32_t seconds);

/* Gives a record with `fence` once this program holds a lease, and OSBIN_UNAVAILABLE if it loses it. osbin_free() releases it. */
osbin_task *osbin_lease(osbin_cluster *cluster, const char *name);

/* Only for test servers. Runs a stand-in for an agent until the task is freed, and gives a record with its `address`. The port 0
 * means any. */
osbin_task *osbin_test_agent(osbin_cluster *servers, int32_t port);

/* Only for test servers. A call that begins gives its dialog as a record. The server 0 means all. */
osbin_task *osbin_begin_call(osbin_cluster *servers, const char *caller, const char *callee);
osbin_task *osbin_end_call(osbin_cluster *servers, const char *call_id);
osbin_task *osbin_set_reachable(osbin_cluster *servers, int32_t server, int is_reachable);
/* Cuts the stand-in for an agent with this address off from the others, or lets it return. Programs still reach it. */
osbin_task *osbin_set_agent_reachable(osbin_cluster *servers, const char *agent, int is_reachable);

#ifdef __cplusplus
}
#endif
#endif
