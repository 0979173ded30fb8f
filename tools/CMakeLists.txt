# Programs for operators. They are installed with the libraries.
add_executable(syncline-keys syncline_keys.cc)
target_link_libraries(syncline-keys PRIVATE syncline::net syncline_dep::fmt)
syncline_private_flags(syncline-keys)
add_dependencies(libraries syncline-keys)
if(SYNCLINE_INSTALL)
  set_target_properties(syncline-keys PROPERTIES
    INSTALL_RPATH "$<IF:$<PLATFORM_ID:Darwin,iOS>,@loader_path,$ORIGIN>/../${CMAKE_INSTALL_LIBDIR}")
  install(TARGETS syncline-keys DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES syncline-keys.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
endif()
