#include "contact.h"
#include "text.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

/* A hash table of addresses of record, each with a list of contacts. Each record and text is allocated separately. */

typedef struct stored_contact {
    struct stored_contact *next;
    c_text contact, callid, user_agent, path, attr, received, instance, sock, cflags, kv;
    uint64_t id, expires, last_modified;
    int32_t q, cseq, flags, methods;
} stored_contact;

typedef struct stored_aor {
    struct stored_aor *next;
    c_text aor;
    stored_contact *contacts;
    int32_t label, next_label;
} stored_aor;

struct c_store {
    stored_aor **slots;
    size_t mask;
};

void c_return_free_memory(void) { malloc_trim(0); }

c_store *c_store_new(size_t slots) {
    c_store *store = malloc(sizeof *store);
    store->slots = calloc(slots, sizeof *store->slots);
    store->mask = slots - 1;
    return store;
}

static stored_aor *find(c_store *store, const c_text *aor, int adds) {
    stored_aor **slot = &store->slots[c_hash_text(aor) & store->mask];
    for (stored_aor *known = *slot; known; known = known->next)
        if (c_same_text(&known->aor, aor)) return known;
    if (!adds) return NULL;
    stored_aor *added = calloc(1, sizeof *added);
    added->aor = c_copy_text(aor);
    added->next = *slot;
    *slot = added;
    return added;
}

int c_store_apply(c_store *store, const char *bytes, int size) {
    c_packet packet;
    c_text capability, domain, aor;
    int32_t type;
    if (c_open(&packet, bytes, size, &capability, &type) != C_OK) return -1;
    if (type == 1) {
        int32_t label, next_label;
        if (c_pop_text(&packet, &domain) != C_OK || c_pop_text(&packet, &aor) != C_OK) return -1;
        if (c_pop_int(&packet, &label) != C_OK || c_pop_int(&packet, &next_label) != C_OK) return -1;
        stored_aor *record = find(store, &aor, 1);
        record->label = label;
        record->next_label = next_label;
        return 0;
    }
    c_contact contact;
    if (c_decode_contact(bytes, size, &contact) < 0) return -1;
    stored_aor *record = find(store, &contact.aor, 1);
    for (stored_contact *known = record->contacts; known; known = known->next)
        if (c_same_text(&known->contact, &contact.contact) && c_same_text(&known->callid, &contact.callid)) return 0;
    stored_contact *added = malloc(sizeof *added);
    added->contact = c_copy_text(&contact.contact);
    added->callid = c_copy_text(&contact.callid);
    added->user_agent = c_copy_text(&contact.user_agent);
    added->path = c_copy_text(&contact.path);
    added->attr = c_copy_text(&contact.attr);
    added->received = c_copy_text(&contact.received);
    added->instance = c_copy_text(&contact.instance);
    added->sock = c_copy_text(&contact.sock);
    added->cflags = c_copy_text(&contact.cflags);
    added->kv = c_copy_text(&contact.kv);
    added->id = contact.id;
    added->expires = contact.expires;
    added->last_modified = contact.last_modified;
    added->q = contact.q;
    added->cseq = contact.cseq;
    added->flags = contact.flags;
    added->methods = contact.methods;
    added->next = record->contacts;
    record->contacts = added;
    return 0;
}

int c_store_has(c_store *store, const char *aor, int length) {
    c_text text = {aor, length};
    stored_aor *record = find(store, &text, 0);
    return record && record->contacts ? record->contacts->contact.length : 0;
}
