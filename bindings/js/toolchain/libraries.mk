# The parts of other libraries that the core needs. Each library is compiled as one unit.

library_kj.cc    := kj_checks.inc $(patsubst %,kj/%.c++,array common debug exception io memory mutex string \
                    source-location hash table arena units list)
library_capnp.cc := kj_checks.inc $(patsubst %,capnp/%.c++,blob arena layout list any message serialize)
library_absl.cc  := $(patsubst %,absl/%.cc,container/internal/raw_hash_set hash/internal/hash hash/internal/city \
                    hash/internal/low_level_hash base/internal/raw_logging base/internal/throw_delegate \
                    strings/escaping strings/internal/escaping strings/internal/utf8 strings/ascii \
                    strings/internal/memutil strings/numbers strings/str_cat strings/string_view)
$(out)/libraries/kj.cc.o $(out)/libraries/capnp.cc.o: kj_checks.inc

# Debian's sources of {fmt} and xxHash are in their headers. The core prints no float and no long double.
library_fmt.cc   := fmt/format-inl.h fmt_instances.inc
options_fmt.cc   := -fignore-exceptions -DFMT_USE_FLOAT=0 -DFMT_USE_LONG_DOUBLE=0
$(out)/libraries/fmt.cc.o: fmt_instances.inc
library_xxhash.c := xxhash.h
options_xxhash.c := -O2 -DXXH_STATIC_LINKING_ONLY -DXXH_IMPLEMENTATION

# utf8proc includes its tables from its own folder. So a copy of its source stands beside the smaller tables.
library_utf8proc.c := unicode/utf8proc.c
$(out)/libraries/utf8proc.c.o: $(out)/libraries/unicode/utf8proc_data.c
$(out)/libraries/unicode/utf8proc_data.c: grapheme_tables.py $(tools)/sources
	@mkdir -p $(@D) && cp $(tools)/sources/utf8proc/utf8proc.[ch] $(@D)
	@./grapheme_tables.py < $(tools)/sources/utf8proc/utf8proc_data.c > $@

# libmd includes the config.h of its configure script, but needs nothing from it.
library_md.c := endian.h libmd/src/sha2.c
options_md.c := -DSHA2_SMALL
$(out)/libraries/md.c.o: | $(out)/libraries/config.h
$(out)/libraries/config.h:
	@mkdir -p $(@D) && touch $@

# wire/ compresses at level 1, which takes the strategy "fast". The table of strategies gets that one in place of
# all others, so that the linker drops them.
zstd_small := $(addprefix -D,ZSTD_NO_INLINE ZSTD_STRIP_ERROR_STRINGS ZSTD_FORCE_DECOMPRESS_SEQUENCES_SHORT \
              HUF_FORCE_DECOMPRESS_X1 ZSTD_TRACE=0 XXH_INLINE_ALL ZSTD_DEPS_NEED_MALLOC ZSTD_DEPS_NEED_MATH64)
zstd_slow  := $(patsubst %,libzstd/lib/compress/zstd_%,double_fast lazy opt)
library_zstd.c := $(addprefix libzstd/lib/,common/zstd_deps.h \
                  $(patsubst %,common/%.c,entropy_common error_private fse_decompress zstd_common) \
                  $(patsubst %,compress/%.c,fse_compress hist huf_compress zstd_compress_literals \
                    zstd_compress_sequences zstd_fast zstd_ldm) \
                  $(patsubst %,decompress/%.c,huf_decompress zstd_ddict zstd_decompress zstd_decompress_block)) \
                  zstd_unused.inc libzstd/lib/compress/zstd_compress.c
$(out)/libraries/zstd.c.o: zstd_unused.inc
options_zstd.c  = $(zstd_small) $(patsubst %,-D%=ZSTD_compressBlock_fast, \
                  $(shell grep -oh 'ZSTD_compressBlock_\w*' $(zstd_slow:%=$(tools)/sources/%.h)))

# The compiler's own copy of std::string is built for size, and calls a function for each little step.
library_string.cc := string string_instance.inc
options_string.cc := -std=c++20 -O2 -fignore-exceptions

library_units := $(addprefix $(out)/libraries/,string.cc kj.cc capnp.cc absl.cc fmt.cc xxhash.c utf8proc.c md.c \
                 zstd.c)
libraries     := $(library_units:=.o)
theirs        := -w -I. $(addprefix -I$(tools)/sources/,. capnproto/src abseil libmd/include) -I$(out)/libraries \
                 -isystem $(debian)/usr/include

$(library_units): $(out)/libraries/%: always
	@$(call write_unit,$(library_$*))

# The date of the folder changes when ./install replaces a library.
$(libraries): $(out)/libraries/%.o: $(out)/libraries/% libraries.mk $(tools)/sources
	@echo "compiling $(basename $*)"
	@$(bin)/emcc $(if $(filter %.cc,$*),-std=c++17 -Oz,-Os) $(common) $(theirs) $(options_$*) -c $< -o $@
