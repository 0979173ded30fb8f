// Keeps zstd_compress.c from calling the parts of Zstandard that wire/ never turns on, so that the linker drops
// them. A call would trap. The decompressor stays whole.
#include "libzstd/lib/compress/zstd_compress_superblock.h"
#include "libzstd/lib/compress/zstd_double_fast.h"
#include "libzstd/lib/compress/zstd_lazy.h"
#include "libzstd/lib/compress/zstd_opt.h"

#define NEVER_CALLED (__builtin_trap(), 0)

// Dictionaries.
#define HUF_readCTable(...) NEVER_CALLED
#define ZSTD_compressBlock_fast_dictMatchState NULL
#define ZSTD_dedicatedDictSearch_lazy_loadDictionary(...) NEVER_CALLED
#define ZSTD_fillDoubleHashTable(...) NEVER_CALLED
#define ZSTD_fillHashTable(...) NEVER_CALLED
#define ZSTD_insertAndFindFirstIndex(...) NEVER_CALLED
#define ZSTD_row_update(...) NEVER_CALLED
#define ZSTD_updateTree(...) NEVER_CALLED

// Matches over long distances.
#define ZSTD_ldm_blockCompress(...) NEVER_CALLED
#define ZSTD_ldm_fillHashTable(...) NEVER_CALLED
#define ZSTD_ldm_generateSequences(...) NEVER_CALLED

// Blocks of a given compressed size.
#define ZSTD_compressSuperBlock(...) NEVER_CALLED
