// Runs the commands of the notebook.
#pragma once

#include <syncline/net.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "demos/notes/notebook.h"

namespace notes {

class Shell {
 public:
  using Print = std::function<void(const std::string&)>;

  // Calls `print` with whole lines, from any thread. All arguments must outlive the shell.
  Shell(Notebook& notebook, syncline::Node& node, Print print);

  // Runs the command in `line`. Returns false for quit.
  bool run(std::string_view line);

 private:
  struct Command {
    const char* name;
    const char* arguments;
    const char* help;
    bool wants_mark;  // Its first argument is the mark of a note.
    bool wants_text;  // It needs a text after that.
    void (Shell::*run)(const std::string& mark, const std::string& text);
  };
  static const std::vector<Command>& commands();

  void add(const std::string&, const std::string& text);
  void edit(const std::string& mark, const std::string& text);
  void tag(const std::string& mark, const std::string& tag);
  void untag(const std::string& mark, const std::string& tag);
  void move(const std::string& mark, const std::string& place);
  void remove(const std::string& mark, const std::string&);
  void list(const std::string&, const std::string& tag);
  void offline(const std::string&, const std::string&);
  void online(const std::string&, const std::string&);
  void sync(const std::string&, const std::string&);
  void status(const std::string&, const std::string&);
  void help(const std::string&, const std::string&);

  // Prints the note after a change, or the error if the change failed.
  void show(const std::string& mark, const syncline::Result<void>& changed);
  void complain(const syncline::Error& error);

  Notebook& notebook_;
  syncline::Node& node_;
  Print print_;
  bool offline_ = false;
};

}  // namespace notes
