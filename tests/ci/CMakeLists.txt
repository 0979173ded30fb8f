# Tests of the scripts that decide whether a change passes. They work on small projects of their own.
foreach(subject IN ITEMS cache check configuring count installing labels lint packages release_check servers updates)
  syncline_python_test(ci_${subject}_test ${subject}_test.py slow)
endforeach()
