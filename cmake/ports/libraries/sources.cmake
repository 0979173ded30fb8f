# Brings the sources that archives.txt pins. Also runs alone:
#   cmake -DSYNCLINE_ARCHIVES=FOLDER -Dsources=FOLDER "-Dpackages=A;B" -P sources.cmake
#
#   SYNCLINE_ARCHIVES                 the folder with the archives. Those that it lacks are downloaded into it
#   SYNCLINE_DEBIAN_MIRROR            the URL of a mirror of Debian, above pool/. Without it, apt downloads
#   SYNCLINE_DEBIAN_SECURITY_MIRROR   the URL for security fixes. By default, /debian becomes /debian-security
cmake_minimum_required(VERSION 3.25)

# Downloads a file from the mirrors, and sets `reason` to their answers if none has it. A security fix reaches
# the main mirror only with Debian's next point release.
function(syncline_download_archive path archive)
  set(security "${SYNCLINE_DEBIAN_SECURITY_MIRROR}")
  if(NOT security)
    string(REGEX REPLACE "^(.*[^/]/debian)(/.*)?$" "\\1-security\\2" security "${SYNCLINE_DEBIAN_MIRROR}/")
    string(REGEX REPLACE "/+$" "" security "${security}")
  endif()
  string(REPLACE "+" "%2b" escaped "${path}")
  set(answers "")
  foreach(pool IN ITEMS "${SYNCLINE_DEBIAN_MIRROR}/pool/main" "${security}/pool/updates/main")
    file(DOWNLOAD "${pool}/${escaped}" "${archive}.part" STATUS status TLS_VERIFY ON INACTIVITY_TIMEOUT 60)
    list(POP_FRONT status failed answer)
    if(NOT failed)
      file(RENAME "${archive}.part" "${archive}")
      return()
    endif()
    file(REMOVE "${archive}.part")
    string(APPEND answers "\n  ${pool}: ${answer}")
  endforeach()
  set(reason "${answers}" PARENT_SCOPE)
endfunction()

# Makes sure that SYNCLINE_ARCHIVES has the file of this line of archives.txt, with the right content.
function(syncline_fetch_archive package path checksum)
  cmake_path(GET path FILENAME name)
  set(archive "${SYNCLINE_ARCHIVES}/${name}")
  if(NOT EXISTS "${archive}")
    message(STATUS "Downloading ${name}")
    if(SYNCLINE_DEBIAN_MIRROR)
      syncline_download_archive("${path}" "${archive}")
    else()
      execute_process(COMMAND "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../fetch-archives" "${SYNCLINE_ARCHIVES}" ${package}
        ERROR_VARIABLE reason)
    endif()
  endif()
  if(NOT EXISTS "${archive}")
    message(FATAL_ERROR "syncline can't download ${path}: ${reason}\n"
      "Put that file into ${SYNCLINE_ARCHIVES}, or set SYNCLINE_DEBIAN_MIRROR to the URL of a mirror of Debian, "
      "and SYNCLINE_DEBIAN_SECURITY_MIRROR to that of a mirror of debian-security.")
  endif()
  file(SHA256 "${archive}" found)
  if(NOT found STREQUAL checksum)
    message(FATAL_ERROR "${archive} has the SHA-256 ${found} instead of ${checksum}. Delete it, and run this again.")
  endif()
endfunction()

function(syncline_apply_patches folder)
  find_program(SYNCLINE_PATCH patch REQUIRED)
  file(STRINGS "${folder}/debian/patches/series" patches REGEX "^[^#]")
  foreach(patch IN LISTS patches)
    execute_process(COMMAND "${SYNCLINE_PATCH}" -s -f -p1 -i "debian/patches/${patch}" WORKING_DIRECTORY "${folder}"
      COMMAND_ERROR_IS_FATAL ANY)
  endforeach()
endfunction()

# syncline_unpack_sources(<folder> <packages...>): unpacks each package into <folder>/<package>, unless it is there.
# The file <folder>/<package>.unpacked changes whenever the sources do.
function(syncline_unpack_sources sources)
  foreach(package IN LISTS ARGN)
    set(folder "${sources}/${package}")
    file(STRINGS "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/archives.txt" lines REGEX "^${package} ")
    if(EXISTS "${folder}.unpacked")
      file(READ "${folder}.unpacked" unpacked)
      if(unpacked STREQUAL lines)
        continue()
      endif()
    endif()
    file(REMOVE_RECURSE "${folder}" "${folder}.unpacked" "${folder}.part")
    foreach(line IN LISTS lines)
      separate_arguments(words UNIX_COMMAND "${line}")
      syncline_fetch_archive(${words})
      list(GET words 1 path)
      cmake_path(GET path FILENAME name)
      if(name MATCHES "\\.debian\\.tar")
        file(ARCHIVE_EXTRACT INPUT "${SYNCLINE_ARCHIVES}/${name}" DESTINATION "${folder}")
        syncline_apply_patches("${folder}")
        continue()
      endif()
      file(ARCHIVE_EXTRACT INPUT "${SYNCLINE_ARCHIVES}/${name}" DESTINATION "${folder}.part" TOUCH)
      if(name MATCHES "\\.deb$")
        file(ARCHIVE_EXTRACT INPUT "${folder}.part/data.tar.xz" DESTINATION "${folder}" TOUCH)
      else()
        file(GLOB top LIST_DIRECTORIES ON "${folder}.part/*")
        file(RENAME "${top}" "${folder}")
      endif()
      file(REMOVE_RECURSE "${folder}.part")
    endforeach()
    file(WRITE "${folder}.unpacked" "${lines}")
  endforeach()
endfunction()

if(CMAKE_SCRIPT_MODE_FILE)
  syncline_unpack_sources("${sources}" ${packages})
endif()
