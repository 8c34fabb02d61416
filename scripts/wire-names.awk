# Reads the sources that protoc-gen-c has written, and prints the macros behind src/net/wire/typed.h.
# The build runs it, so it must not need Python, or more than POSIX awk.

function quoted(line, parts) {
	split(line, parts, "\"")
	return parts[2]
}

function define(name, value) {
	if (name in defined) {
		print FILENAME ": " name " is defined twice; give each RPC a name that no other service has" | "cat >&2"
		failed = 1
	}
	defined[name] = 1
	print "#define " name " " value
}

BEGIN { print "/* Generated from the protos by scripts/wire-names.awk. */" }

/^const ProtobufC(Message|Service)Descriptor / { descriptor = $3 }

# A descriptor begins with its full name, its short name, and its name in C.
/PROTOBUF_C__(MESSAGE|SERVICE)_DESCRIPTOR_MAGIC/ {
	is_service = /SERVICE/
	getline; full = quoted($0)
	getline; short = quoted($0)
	getline; type = quoted($0)
	if (is_service) {
		define_service()
	} else {
		name = type
		sub(/^Biomatch__V1__/, "", name)
		name_of[descriptor] = name
		define("WIRE_TYPE_" name, type)
		define("WIRE_DESCRIPTOR_" name, descriptor)
	}
}

# The rows of a service's methods come before its descriptor.
/^ *\{ "[A-Za-z0-9_]+", &[a-z0-9_]+, &[a-z0-9_]+ \},/ {
	gsub(/[{}",&]/, " ")
	methods[++n_methods] = $1
	request_of[$1] = $2
	response_of[$1] = $3
}

function define_service(i, method, is_former) {
	# Reflection has two packages with the same names and the same messages. The older one gets only its path.
	is_former = full ~ /\.v1alpha\./
	if (is_former)
		short = short "Alpha"
	define("WIRE_SERVICE_" short, "\"" full "\"")
	for (i = 1; i <= n_methods; i++) {
		method = methods[i]
		define("WIRE_METHOD_" short "_" method, "\"" full "/" method "\"")
		if (!is_former)
			rpcs[++n_rpcs] = method " " request_of[method] " " response_of[method]
	}
	n_methods = 0
	# Reflection has only a stream, which JSON cannot carry.
	if (full !~ /^grpc\.reflection\./) {
		print "extern const ProtobufCServiceDescriptor " descriptor ";"
		services = services ", &" descriptor
	}
}

# A method may use the messages of a file that is read later.
END {
	for (i = 1; i <= n_rpcs; i++) {
		split(rpcs[i], row, " ")
		define("WIRE_REQUEST_" row[1], name_of[row[2]])
		define("WIRE_RESPONSE_" row[1], name_of[row[3]])
	}
	define("WIRE_JSON_SERVICES", substr(services, 3))
	exit failed || !n_rpcs
}
