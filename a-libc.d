libc.o: /tmp/site/v/views/libc.h include/biomatch/error.h
include/biomatch/error.h:
