// Compiles the members of std::string that its header expects from the library.
template class std::basic_string<char>;
