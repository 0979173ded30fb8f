# Compiles the core and module/ to dist/syncline.wasm. `make web` in the root folder calls this.
#
#   TOOLS=FOLDER   where ./install has put the compiler and the libraries' sources
#   QUICK=1        leaves out wasm-opt: the module is larger and slower, and keeps the names of its functions
#   check FILE=F   only checks the syntax of module/F
#   notices        collects the licences of what the module contains
root    := $(abspath ../../..)
TOOLS   ?= $(root)/build/web-tools
tools   := $(abspath $(TOOLS))
debian  := $(tools)/sources/packages
out     := $(root)/build/web
package := $(root)/bindings/js
release := $(shell tr . , < $(root)/version.txt)

.DELETE_ON_ERROR:
.PHONY: all check notices always
all: $(out)/$(if $(QUICK),linked,syncline).wasm
	@mkdir -p $(package)/dist
	@install -m 644 $< $(package)/dist/syncline.wasm

bin := $(tools)/emscripten/bin
export PATH := $(PATH):$(bin)
export EM_COMPILER_WRAPPER := $(root)/cmake/compile
# Each checkout installs the compiler anew, so the cache knows it by its packages and not by its date.
export CCACHE_COMPILERCHECK := string:$(notdir $(wildcard $(addprefix $(tools)/emscripten/conda-meta/,clang-* emscripten-*)))

# Writes its arguments as lines of the target, which stays untouched if it has them already. So a unit is
# compiled again when its list of sources or its options change.
write = mkdir -p $(@D) && printf '%s\n' $(1) > $@.new && if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi
write_unit = $(call write,$(patsubst %,'#include "%"',$(1)))

# ---- the sources ----

# The units are large, so that their sources share the work for templates. The module has all of crdt/, wire/ and
# sync/. It lacks the parts of store/ that need files or threads, and those that none of its calls reaches.
rooms   := crdt wire sync store
native  := store/disk/file% %/native store/agreed/leases store/core/async store/core/dependents store/expiry
folders := $(filter-out $(native),$(shell cd $(root) && find $(rooms) -name '*.cc' -exec dirname {} + | sort -u))
unused  := $(addprefix store/,attachments/attachment_json.cc disk/journal/journal.cc grants/grant_request.cc \
           system/file_lock.cc system/files.cc system/publishing.cc) \
           $(patsubst %,store/core/%.cc,json/json_writer json/json_outline json/untyped_json \
             operations/json watch/open_waits) \
           $(patsubst %,store/health/%.cc,departure diagnosis file_findings finding member_findings origin_words \
             peer_findings roll_call store_findings sync_point unsent_work voter_report)
# The ways of a write and of its events leave their folders, to be compiled for speed.
writing  := $(addprefix sync/,engine/engine_commit.cc transaction/transaction.cc transaction/run_edits.cc \
            transaction/second_types.cc)
watching := store/disk/leaf_group.cc $(addprefix store/core/,calls/keyspace_calls.cc keyspaces/updater.cc \
            keyspaces/turn.cc watch/notifier.cc watch/sequence_events.cc watch/typed_changes.cc \
            callbacks/watch_queue.cc callbacks/callback_queue.cc) sync/engine/engine.cc \
            sync/intake/intake.cc $(patsubst %,sync/%.cc,replica/event_queue replica/engine_reports \
              own/change_applier own/writers)
# So does the way of each leaf at the start of a page.
copying := store/disk/journal/packed_leaves.cc bindings/js/module/keyspace_copy.cc
# These leave their folders to be compiled for size, because no keystroke waits for them.
apart   := $(patsubst %,sync/state/%.cc,id_source lost_leaves record sketch staging_area step_back) \
           $(patsubst %,crdt/%.cc,causal_context distribution error hidden_leaves leaf_chain leaf_map \
             moved_totals operation) \
           $(patsubst %,crdt/sequence/%.cc,anchor_line base_copies format_history garbage matching moved_sequences \
             rebasing restamping) bindings/js/module/data/rights.cc
# What syncline/sql shares with the native library. These sources don't use SQLite.
rows    := $(addprefix query/,cells.cc declaration.cc row_reader.cc row_survey.cc schema.cc)

elsewhere := $(unused) $(writing) $(watching) $(copying) $(apart)
in_folder = $(sort $(patsubst $(root)/%,%,$(wildcard $(root)/$(1)/*.cc)))
define unit
units += $(1)
sources_$(1) := $(2)
endef
$(foreach room,sync store,$(eval $(call unit,$(room),$(filter-out $(elsewhere) sync/state/%, \
  $(foreach folder,$(filter $(room)/%,$(folders)),$(call in_folder,$(folder)))))))
$(foreach folder,$(filter crdt% wire sync/state,$(folders)) $(addprefix bindings/js/module/,data compact),$(eval $(call unit,$(subst /,-,$(folder:bindings/js/%=%)), \
  $(filter-out $(elsewhere),$(call in_folder,$(folder))))))
$(foreach source,$(filter-out $(copying),$(call in_folder,bindings/js/module)), \
  $(eval $(call unit,$(basename $(notdir $(source))),$(source))))
$(foreach name,writing watching copying apart rows,$(eval $(call unit,$(name),$($(name)))))
sources_wire += wire/schema.capnp.c++

# All other units are compiled for size. The linker takes a template from the first unit that has it.
fastest := writing module-compact
fast    := sync-state watching crdt crdt-sequence module-data copying
level    = $(if $(filter $(1),$(fastest)),O2,$(if $(filter $(1),$(fast)),Os,Oz))
objects := $(patsubst %,$(out)/%.o,$(fast) $(fastest) $(filter-out $(fastest) $(fast),$(units)))

# ---- compiling ----

# The allocator ignores the size of what is deleted. Without it, many instances of templates become equal.
common := -fwasm-exceptions -fno-sized-deallocation -DNDEBUG -DCAPNP_LITE=1 -DFMT_STATIC_THOUSANDS_SEPARATOR=44 \
          -ffile-prefix-map=$(root)/= -ffile-prefix-map=$(tools)/=
# Only the code for files asks for the type of an object, and the module never exits.
ours   := -std=c++20 $(common) -fno-rtti -fno-c++-static-destructors -DSYNCLINE_WITHOUT_FILES \
          -DSYNCLINE_RELEASE=$(release) -I$(root) -I$(out) -isystem $(debian)/usr/include

# Only Cap'n Proto throws, and wire/ catches that. Elsewhere, code that cleans up after an exception is dead.
sort_header := bindings/js/module/compact/sort.h
no_cleanup := -fignore-exceptions
options     = -$(call level,$(1)) $(if $(filter wire,$(1)),-include wire/kj_comparisons.h -include $(sort_header), \
              $(no_cleanup) -Xclang -include-pch -Xclang $(call pch,$(1)))
headers    := algorithm array chrono deque functional map memory mutex optional set span string thread variant \
              vector absl/container/btree_set.h absl/container/flat_hash_map.h absl/container/flat_hash_set.h \
              absl/functional/function_ref.h fmt/format.h tl/expected.hpp $(sort_header)
# Reading these takes longer than compiling a small unit. The levels Os and Oz can share the result.
headers_Os := store/replica.h sync/keyspace/open_keyspace.h
pch         = $(out)/headers-$(subst Oz,Os,$(call level,$(1))).pch

$(out)/headers-Os.hpp $(out)/headers-O2.hpp: $(out)/headers-%.hpp: always
	@$(call write,$(patsubst %,'#include <%>',$(headers) $(headers_$*)) '// $(subst $(root),,$(ours))')
$(out)/headers-%.pch: $(out)/headers-%.hpp
	@$(bin)/em++ $(ours) -$* $(no_cleanup) -fpch-instantiate-templates -Xclang -fno-pch-timestamp \
	  -MD -MF $@.d -MP -x c++-header -c $< -o $@
$(foreach name,$(filter-out wire,$(units)),$(eval $(out)/$(name).o: $(call pch,$(name))))
# These use no precompiled header, but must follow a change of the options too.
$(out)/wire.o $(out)/unicode.o: $(out)/headers-Os.hpp

$(units:%=$(out)/%.cc): $(out)/%.cc: always
	@$(call write,$(patsubst %,'#include "%"',$(sources_$*)) '// $(call level,$*)')
$(objects): $(out)/%.o: $(out)/%.cc
	@echo "compiling $*"
	@$(bin)/em++ $(ours) $(call options,$*) -MD -MP -c $< -o $@

$(out)/wire.o: $(out)/wire/schema.capnp.h
$(out)/wire/schema.capnp.h: $(root)/wire/schema.capnp $(tools)/sources
	@mkdir -p $(@D)
	@env -u PWD LD_LIBRARY_PATH="$$(dirname $(debian)/usr/lib/*/libkj.so)" $(debian)/usr/bin/capnp compile \
	  --no-standard-import -I$(debian)/usr/include -o$(debian)/usr/bin/capnpc-c++:$(out) --src-prefix=$(root) $<

check:
	@$(bin)/em++ $(ours) -Wall -Wextra -Wshadow -Wconversion -fsyntax-only $(package)/module/$(FILE)

-include $(wildcard $(out)/*.d)
include libraries.mk

# ---- linking ----

# The compiler comes with some variants of its libraries, and takes two minutes to build the usual ones.
# These differ only in a few checks, and in that the C++ library aborts instead of throwing.
system := -nodefaultlibs -lstandalonewasm -l:libstubs-debug.a -l:libc-debug.a -ldlmalloc -l:libcompiler_rt.a \
          -l:libc++-noexcept.a -lc++abi -lunwind

# The stack comes first in memory, so that an overflow traps and overwrites no data.
# The sources in module/compact/ explain the wrapped functions.
wrapped := _ZNSt3__28to_charsEPcS0_d strtod vfprintf vfiprintf
$(out)/linked.wasm: $(objects) $(libraries) Makefile
	@echo "linking"
	@$(bin)/embuilder build libdlmalloc
	@$(bin)/em++ -O1 -g2 -fwasm-exceptions --no-entry -sSTANDALONE_WASM -sASSERTIONS=0 -sALLOW_MEMORY_GROWTH \
	  -sSTACK_SIZE=1MB -sINITIAL_HEAP=2MB -Wl,--stack-first,--error-limit=0,-Map=$(out)/link.map \
	  $(wrapped:%=-Wl,--wrap=%) $(objects) $(libraries) $(system) -o $@

# The packaged wasm-opt refuses the options that the compiler passes from -O2 on, so it runs by itself.
# If it inlined large functions, the module would compress worse. The lowest kilobyte of memory is the far end of
# the stack, so small additions may become the offsets of loads and stores. Their alignment is only a hint, and
# compresses best if it is always the same.
features := exception-handling bulk-memory sign-ext mutable-globals nontrapping-float-to-int reference-types multivalue
$(out)/optimized.wasm: $(out)/linked.wasm
	@echo "optimizing"
	@$(bin)/wasm-opt $(features:%=--enable-%) -Os --one-caller-inline-max-function-size 16 --low-memory-unused \
	  --dealign --duplicate-function-elimination --reorder-functions --strip-debug --strip-producers $< -o $@
$(out)/syncline.wasm: $(out)/optimized.wasm rank-functions.mjs
	@$(bin)/node rank-functions.mjs $< $(out)/ranked.wasm
	@$(bin)/wasm-opt $(features:%=--enable-%) --shrink-level 1 --reorder-functions-by-name --strip-debug \
	  --strip-target-features $(out)/ranked.wasm -o $@

include unicode.mk

# ---- licences ----

emscripten := $(wildcard $(tools)/emscripten/lib/emscripten-*)
notes    := $(debian)/usr/share/doc
licences := Abseil:$(tools)/sources/abseil/LICENSE Capnproto:$(tools)/sources/capnproto/LICENSE.txt \
            libmd:$(tools)/sources/libmd/COPYING Zstandard:$(tools)/sources/libzstd/LICENSE \
            utf8proc:$(tools)/sources/utf8proc/LICENSE.md fmt:$(notes)/libfmt-dev/copyright \
            xxHash:$(notes)/libxxhash-dev/copyright expected:$(notes)/libexpected-dev/copyright \
            nlohmann-json:$(notes)/nlohmann-json3-dev/copyright Emscripten:$(emscripten)/LICENSE \
            musl:$(emscripten)/system/lib/libc/musl/COPYRIGHT libc++:$(emscripten)/system/lib/libcxx/LICENSE.TXT
# `make dist` compares these versions with Debian's newest. Sources that were unpacked by hand have none.
# The module has no code of SQLite.
versions = sed -sn '1s/^\([^ ]*\) (\([^)]*\)).*/\1=\2/p' /dev/null $(wildcard $(tools)/sources/*/debian/changelog) | \
           sort -u - $(debian)/versions | grep -v ^sqlite3=
notices:
	@cp $(root)/LICENSE $(package)/LICENSE
	@{ echo 'syncline.wasm and sql/unicode-module.js contain parts of these libraries.'; for each in $(licences); do \
	  printf '\n======== %s ========\n\n' "$${each%%:*}" && cat "$${each#*:}" || exit 1; done; \
	  printf '\n======== Source packages of Debian ========\n\n'; $(versions); } > $(package)/THIRD-PARTY.txt
