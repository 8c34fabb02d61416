// gRPC, and the service's messages and methods by their full names.
'use strict';

const { readdirSync } = require('node:fs');
const path = require('node:path');

const PROTOS = path.join(__dirname, 'proto');

/** npm may link a folder outside the project instead of installing it, and then leaves out what the folder needs. */
function packages() {
  try {
    return { grpc: require('@grpc/grpc-js'), loader: require('@grpc/proto-loader') };
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'MODULE_NOT_FOUND')
      throw error;
    throw new Error(`biomatch needs @grpc/grpc-js and @grpc/proto-loader; run: npm install --install-links ${__dirname}`);
  }
}

const { grpc, loader } = packages();

/** @type {Record<string, any>} The loader does not declare what a descriptor holds. */
const definitions = loader.loadSync(
  readdirSync(path.join(PROTOS, 'biomatch/v1')).filter((name) => name.endsWith('_service.proto')).map((name) => `biomatch/v1/${name}`)
    .concat('grpc/health/v1/health.proto', 'google/rpc/status.proto', 'google/rpc/error_details.proto'),
  { includeDirs: [PROTOS], keepCase: true, enums: String, longs: String, defaults: true });

/** @type {Record<string, import('@grpc/proto-loader').ServiceDefinition>} */
const services = Object.fromEntries(Object.keys(definitions).filter((name) => /^biomatch\.v1\.\w+Service$/.test(name))
  .map((name) => [name.split('.')[2], definitions[name]]));

module.exports = { definitions, grpc, services };
