#include <xxhash.h>

// On x86-64, libxxhash may have a second entry, which uses the widest vectors that the processor
// has and gives the same hash. The ordinary entry uses only SSE2.
extern XXH64_hash_t XXH3_64bits_withSeed_dispatch(const void *, size_t, XXH64_hash_t)
    __attribute__((weak));

static inline XXH64_hash_t xxh3_wide(const void *bytes, size_t count, XXH64_hash_t seed) {
    return XXH3_64bits_withSeed_dispatch ? XXH3_64bits_withSeed_dispatch(bytes, count, seed)
                                         : XXH3_64bits_withSeed(bytes, count, seed);
}
