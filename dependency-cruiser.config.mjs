/** The room map of ARCHITECTURE.md as import rules. `test/architecture` checks that the two say the same. */
import { Visitor } from "@swc/core/Visitor.js";

// swc parses `using`, but its visitor, which finds the imports, throws at it.
const { visitStatement } = Visitor.prototype;
Visitor.prototype.visitStatement = function (statement) {
  if (statement.type !== "UsingDeclaration") return visitStatement.call(this, statement);
  return { ...statement, decls: this.visitVariableDeclarators(statement.decls) };
};

/** Which rooms a room may import, itself aside. */
export const rooms = {
  lib: [],
  api: ["lib"],
  "api-machinery": ["lib", "api"],
  protocol: ["lib", "api"],
  compose: ["lib", "api", "api-machinery"],
  raft: ["lib"],
  store: ["lib"],
  replication: ["lib", "raft", "store"],
  client: ["lib", "api"],
  scheduler: ["lib", "api", "client"],
  controllers: ["lib", "api", "client"],
  boards: ["lib", "api", "protocol", "client"],
  telemetry: ["lib", "api", "protocol", "client"],
  images: ["lib", "api", "protocol"],
  upgrade: ["lib", "api", "protocol"],
  copies: ["lib", "api", "protocol"],
  backups: ["lib", "api", "protocol", "client"],
  agent: ["lib", "api", "protocol", "client", "images"],
  names: ["lib", "api"],
  network: ["lib", "api", "client"],
  ingress: ["lib", "api", "protocol"],
  apiserver: ["lib", "api", "api-machinery", "protocol", "store", "replication"],
  doctor: ["lib"],
  cli: ["lib", "api", "api-machinery", "protocol", "compose", "client", "doctor"],
  dashboard: ["lib", "api", "api-machinery", "protocol", "compose"],
};

const reasons = {
  lib: "lib knows nothing of Kubernetes, Raft or the machine, so that everything may stand on it",
  api: "kinds are data and rules; who stores or runs them is not their business",
  "api-machinery": "patches, managed fields and encodings work on any kind, so that a new kind needs none of its own",
  protocol: "messages between boards and voters are data that both ends parse; neither end's logic belongs in them",
  compose: "files become objects by a pure function, so that the command, the dashboard and ManifestSources agree",
  raft: "consensus is a pure function of messages and ticks, so that it can be simulated and read beside the dissertation",
  store: "the state machine is deterministic: it must not know how its log came to be",
  replication: "replication joins raft, log and store, and is used by the rooms above it, never the other way",
  client: "clients see the public API only",
  scheduler: "the scheduler is a client of the public API, so that it may run on any voter",
  controllers: "controllers are clients of the public API, so that they may run on any voter",
  boards: "slices are made from the public API's objects",
  telemetry: "what the public is told is made of the public API's objects and of what boards say; brokers are ports",
  images: "blobs move between registries, boards and the engine, all behind ports; pods are the agent's business",
  upgrade: "a board decides for itself what it runs; programs, slots and downloads are ports",
  copies:
    "files move between two directories; which claims have copies is decided by controllers, and pods are the agent's",
  backups: "the leader decides what is saved and kept; restic runs on the boards, behind the jobs of the protocol",
  agent: "a board runs without a voter: it knows its slice and its ports only",
  names: "records follow from a board's Services alone; who answers them is platform's business",
  network: "the network is rendered from Nodes; commands are run by platform",
  ingress: "the proxy's configuration follows from Ingresses, Services and certificates; platform runs the proxy",
  apiserver: "the API server stands on the replicated store; controllers and agents are its clients, not its parts",
  doctor: "findings follow from facts alone, so that any board can be written down in a test",
  cli: "the command is a client; what it does to the machine is handed in by daemon",
  dashboard: "the dashboard runs in a browser: it knows the public topics and the public API, and no part of a voter",
};

const tests = "\\.test\\.ts$|/testing/";
const noRoomBut = (room, allowed) => ({
  name: `${room}-imports`,
  severity: "error",
  comment: `${reasons[room]}. Allowed: ${allowed.join(", ") || "nothing"}. Put the port in ${room}, its implementation in platform, and join them in daemon.`,
  from: { path: `^src/${room}/`, pathNot: tests },
  to: { path: "^src/", pathNot: `^src/(${[room, ...allowed].join("|")})/` },
});

/** Third-party packages and Node's built-ins belong to platform and daemon; these rooms may name these few. */
const packages = {
  // Patterns of custom kinds come from strangers: RE2 is linear in time.
  api: "zod|re2js",
  "api-machinery": "zod|yaml|re2js|@marcbachmann/cel-js",
  protocol: "zod",
  compose: "yaml",
  apiserver: "zod|yaml|jose|ws",
  images: "zod|tar-stream",
  copies: "zod",
  upgrade: "zod",
  agent: "zod|tar-stream",
  boards: "zod",
  telemetry: "zod",
  cli: "commander|diff|uqr|yaml|zod",
  replication: "zod",
  store: "zod",
  network: "zod",
  client: "zod|yaml",
  dashboard: "yaml|zod|preact|@preact/signals|uplot|@xterm/xterm|@xterm/addon-fit",
};
const builtins = {
  apiserver: "https|http|zlib|crypto|stream|net|tls|events",
  agent: "fs|fs/promises|path|crypto|net|http|http2|https|stream|stream/promises",
  images: "fs|fs/promises|path|crypto|stream|zlib",
  copies: "crypto|path|util|zlib",
  upgrade: "buffer|crypto",
  cli: "process|fs|path|crypto",
  replication: "crypto|zlib",
  store: "crypto|zlib",
  boards: "crypto",
};
const bare = (names) =>
  names
    .split("|")
    .map((name) => `node_modules/${name}/`)
    .join("|");
const noPackageBut = (room) => ({
  name: `${room}-packages`,
  severity: "error",
  comment: `Third-party packages stay at the rim: ${room} may use ${packages[room] ?? "none"}. Declare a port and implement it in platform.`,
  from: { path: `^src/${room}/`, pathNot: tests },
  to: {
    path: "node_modules/",
    ...(packages[room] ? { pathNot: bare(packages[room]) } : {}),
    dependencyTypesNot: ["type-only"],
  },
});
const noBuiltinBut = (room) => ({
  name: `${room}-builtins`,
  severity: "error",
  comment: `Node's modules stay at the rim: ${room} may use ${builtins[room] ?? "none"}. Declare a port and implement it in platform.`,
  from: { path: `^src/${room}/`, pathNot: tests },
  to: { dependencyTypes: ["core"], ...(builtins[room] ? { pathNot: `^(node:)?(${builtins[room]})$` } : {}) },
});

/** @type {import("dependency-cruiser").IConfiguration} */
export default {
  forbidden: [
    ...Object.entries(rooms).flatMap(([room, allowed]) => [
      noRoomBut(room, allowed),
      noPackageBut(room),
      noBuiltinBut(room),
    ]),
    {
      name: "nobody-imports-daemon",
      severity: "error",
      comment: "daemon joins the rooms; whoever needs a part of it should receive it as an argument.",
      from: { path: "^src/", pathNot: "^src/daemon/" },
      to: { path: "^src/daemon/" },
    },
    {
      name: "nobody-but-daemon-imports-platform",
      severity: "error",
      comment: "Adapters are handed in by daemon. Import the port's type from the room that declares it.",
      from: { path: "^src/", pathNot: `^src/(daemon|platform)/|${tests}` },
      to: { path: "^src/platform/" },
    },
    {
      name: "no-cycles",
      severity: "error",
      comment: "Two files that need each other are one idea, or hide a third one: move what both need into it.",
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ["type-only"] } },
    },
    {
      name: "no-type-cycles",
      severity: "error",
      comment:
        "The types of two files need each other. Join the files where they are short; otherwise import the type of a part, such as the kind's spec, from a file of its own.",
      from: {},
      to: { circular: true },
    },
    {
      name: "source-imports-no-tests",
      severity: "error",
      comment: "What a test needs stays with the tests.",
      from: { path: "^src/", pathNot: tests },
      to: { path: `${tests}|^test/` },
    },
    {
      name: "resolvable",
      severity: "error",
      comment: "This import cannot be resolved.",
      from: {},
      to: { couldNotResolve: true },
    },
  ],
  options: {
    parser: "swc",
    tsPreCompilationDeps: true,
    doNotFollow: { path: "node_modules" },
    moduleSystems: ["es6"],
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      extensions: [".ts", ".tsx", ".mjs", ".js"],
      conditionNames: ["import", "node", "default"],
    },
  },
};
