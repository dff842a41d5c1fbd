#ifndef TEXT_H
#define TEXT_H

#include "creference.h"

#include <stdlib.h>
#include <string.h>

/* Texts as keys of hash tables. */

static inline size_t c_hash_text(const c_text *text) {
    size_t hash = 14695981039346656037u;
    for (int i = 0; i < text->length; i++) hash = (hash ^ (unsigned char)text->start[i]) * 1099511628211u;
    return hash ^ (hash >> 32);
}

static inline c_text c_copy_text(const c_text *text) {
    c_text result = {NULL, text->length};
    if (text->length > 0) {
        char *bytes = malloc((size_t)text->length);
        memcpy(bytes, text->start, (size_t)text->length);
        result.start = bytes;
    }
    return result;
}

static inline int c_same_text(const c_text *left, const c_text *right) {
    return left->length == right->length && (left->length == 0 || memcmp(left->start, right->start, (size_t)left->length) == 0);
}

#endif
