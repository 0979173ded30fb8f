# The module with the rules of search and sort, which only syncline/sql loads. It has all tables of utf8proc.
# It is packed into a script, so that no bundler or server needs to know of another file.

$(out)/unicode.cc: always
	@$(call write_unit,$(call in_folder,query/unicode) $(call in_folder,bindings/js/module/unicode))
$(out)/unicode.o: $(out)/unicode.cc
	@echo "compiling unicode"
	@$(bin)/em++ $(ours) -O2 $(no_cleanup) -MMD -MP -c $< -o $@
$(out)/unicode-data.o: $(tools)/sources/utf8proc/utf8proc.c $(tools)/sources
	@mkdir -p $(@D) && $(bin)/emcc -O2 -w $(common) -c $< -o $@

$(out)/unicode.wasm: $(out)/unicode.o $(out)/unicode-data.o $(out)/module-compact.o unicode.mk
	@$(bin)/embuilder build libdlmalloc
	@$(bin)/em++ -O1 -fwasm-exceptions --no-entry -sSTANDALONE_WASM -sASSERTIONS=0 -sALLOW_MEMORY_GROWTH \
	  -sINITIAL_HEAP=128KB -Wl,--stack-first,--strip-all $(filter %.o,$^) $(system) -o $@

all: $(package)/dist/sql/unicode-module.js
$(package)/dist/sql/unicode-module.js: $(out)/unicode.wasm
	@mkdir -p $(@D)
	@{ printf "export default '"; base64 < $< | tr -d '\n'; echo "';"; } > $@
