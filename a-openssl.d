openssl.o: /tmp/site/v/views/openssl.h include/biomatch/error.h
include/biomatch/error.h:
