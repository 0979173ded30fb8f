# Compiles OpenSSL with its own scripts, but with CMake's compiler and flags. Makes the target syncline_openssl.
include(ProcessorCount)
find_program(SYNCLINE_PERL perl REQUIRED)

# The targets for Linux assume nothing about the compiler, so they also serve Android. Assembler code makes the
# ciphers faster, and keeps their time independent of the key.
if(MINGW)
  set(platform mingw64 no-asm)
elseif(CMAKE_SYSTEM_NAME STREQUAL "Darwin" AND CMAKE_OSX_ARCHITECTURES MATCHES "^(arm64|x86_64)$")
  set(platform darwin64-${CMAKE_OSX_ARCHITECTURES})
elseif(CMAKE_SYSTEM_NAME STREQUAL "Darwin" AND NOT CMAKE_OSX_ARCHITECTURES)
  set(platform darwin64-${CMAKE_SYSTEM_PROCESSOR})
elseif(NOT CMAKE_SYSTEM_NAME MATCHES "^(Linux|Android)$")
  set(platform)
elseif(CMAKE_SIZEOF_VOID_P EQUAL 4)
  set(platform linux-generic32)
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
  set(platform linux-aarch64)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(platform linux-x86_64)
else()
  set(platform linux-generic64)
endif()
set(SYNCLINE_OPENSSL_PLATFORM "${platform}" CACHE STRING "What OpenSSL's Configure calls the platform, and its options")
if(NOT SYNCLINE_OPENSSL_PLATFORM)
  message(FATAL_ERROR "syncline doesn't know what OpenSSL calls ${CMAKE_SYSTEM_NAME}. Set SYNCLINE_OPENSSL_PLATFORM to "
    "a name that `perl ${sources}/openssl/Configure LIST` prints.")
endif()

set(compiler "${CMAKE_C_COMPILER}${CMAKE_C_COMPILER_ARG1}")
if(CMAKE_C_COMPILER_TARGET AND CMAKE_C_COMPILE_OPTIONS_TARGET)
  string(APPEND compiler " ${CMAKE_C_COMPILE_OPTIONS_TARGET}${CMAKE_C_COMPILER_TARGET}")
endif()
if(CMAKE_SYSROOT)
  string(APPEND compiler " --sysroot=${CMAKE_SYSROOT}")
endif()
if(APPLE AND CMAKE_OSX_SYSROOT)
  string(APPEND compiler " -isysroot ${CMAKE_OSX_SYSROOT}")
endif()
if(APPLE AND CMAKE_OSX_DEPLOYMENT_TARGET)
  string(APPEND compiler " ${CMAKE_C_OSX_DEPLOYMENT_TARGET_FLAG}${CMAKE_OSX_DEPLOYMENT_TARGET}")
endif()
string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
get_directory_property(options COMPILE_OPTIONS)
list(JOIN options " " options)

# TLS 1.2 and 1.3, certificates and JWTs need none of these. The system's openssl.cnf is for another build.
set(unused aria async autoload-config bf blake2 camellia cast cmp cms comp ct des dgram dsa dso dtls ec2m engine idea
  legacy md4 mdc2 module nextprotoneg ocb ocsp rc2 rc4 rfc3779 rmd160 scrypt seed shared siv sm2 sm3 sm4 srp srtp tests
  ts ui-console whirlpool)
list(TRANSFORM unused PREPEND no-)

set(jobs "$ENV{CMAKE_BUILD_PARALLEL_LEVEL}")
if(NOT jobs)
  ProcessorCount(jobs)
endif()
if(NOT jobs)
  set(jobs 1)
endif()
# It is kept, because another number would change the command, and so compile everything again.
set(SYNCLINE_OPENSSL_JOBS ${jobs} CACHE STRING "How many sources of OpenSSL are compiled at once")

set(openssl "${CMAKE_CURRENT_BINARY_DIR}/openssl")
set(openssl_libraries "${openssl}/libssl.a" "${openssl}/libcrypto.a")
set(in_openssl "${CMAKE_COMMAND}" -E chdir "${openssl}" "${CMAKE_COMMAND}" -E env --unset=MAKEFLAGS)
add_custom_command(OUTPUT ${openssl_libraries}
  COMMAND "${CMAKE_COMMAND}" -E rm -rf "${openssl}"
  COMMAND "${CMAKE_COMMAND}" -E make_directory "${openssl}"
  COMMAND ${in_openssl} "${SYNCLINE_PERL}" "${sources}/openssl/Configure" ${SYNCLINE_OPENSSL_PLATFORM} ${unused}
          --openssldir=/etc/ssl "CC=${compiler}" "AR=${CMAKE_AR}" "RANLIB=${CMAKE_RANLIB}"
          "CFLAGS=${CMAKE_C_FLAGS} ${CMAKE_C_FLAGS_${type}} ${options}"
  COMMAND ${in_openssl} "${SYNCLINE_MAKE}" -s build_generated
  COMMAND ${in_openssl} "${SYNCLINE_MAKE}" -s -j ${SYNCLINE_OPENSSL_JOBS} libssl.a libcrypto.a
  DEPENDS "${sources}/openssl.unpacked"
  COMMENT "Compiling OpenSSL, which takes some minutes"
  VERBATIM)
add_custom_target(syncline_openssl DEPENDS ${openssl_libraries})
