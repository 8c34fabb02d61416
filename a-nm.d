nm.o: /tmp/site/nm.h include/biomatch/error.h
include/biomatch/error.h:
