/** The rooms, sides and layers of ARCHITECTURE.md as import rules. `test/architecture` checks that the two say the same. */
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
  raft: ["lib"],
  store: ["lib"],
  replication: ["lib", "raft", "store"],
  client: ["lib", "api"],
  scheduler: ["lib", "api", "client"],
  controllers: ["lib", "api", "client"],
  boards: ["lib", "api", "protocol", "client"],
  telemetry: ["lib", "api", "protocol", "client"],
  agent: ["lib", "api", "protocol", "client"],
  network: ["lib", "api", "client"],
  apiserver: ["lib", "api", "api-machinery", "protocol", "store", "replication"],
  doctor: ["lib"],
  cli: ["lib", "api", "api-machinery", "protocol", "client", "doctor"],
  dashboard: ["lib", "api", "api-machinery", "protocol"],
};

/** Which rooms each side of a capability may import. Every side may also import the `contract` of a capability in a lower layer. */
export const sides = {
  contract: ["lib", "api", "api-machinery", "protocol"],
  leader: [
    "lib",
    "api",
    "api-machinery",
    "protocol",
    "client",
    "scheduler",
    "controllers",
    "boards",
    "telemetry",
    "apiserver",
  ],
  board: ["lib", "api", "api-machinery", "protocol", "client", "agent", "network"],
  cli: ["lib", "api", "api-machinery", "protocol", "client", "doctor", "cli"],
  dashboard: ["lib", "api", "api-machinery", "protocol", "dashboard"],
  linux: [...Object.keys(rooms).filter((room) => room !== "dashboard"), "platform"],
};

/** The capabilities, the lowest layer first. Those of one layer do not import each other. */
export const layers = [
  ["monitoring", "remote-access"],
  ["devices", "images"],
  ["rollouts", "volumes"],
  ["backups", "board-jobs", "compose", "sites", "upgrades"],
  ["demo", "deploy", "history", "install", "names", "sources", "theft", "updates"],
  ["board-settings", "bridges", "ingress"],
  ["applications"],
];

const reasons = {
  lib: "lib knows nothing of Kubernetes, Raft or the machine, so that everything may stand on it",
  api: "kinds are data and rules; who stores or runs them is not their business",
  "api-machinery": "patches, managed fields and encodings work on any kind, so that a new kind needs none of its own",
  protocol: "messages between boards and voters are data that both ends parse; neither end's logic belongs in them",
  raft: "consensus is a pure function of messages and ticks, so that it can be simulated and read beside the dissertation",
  store: "the state machine is deterministic: it must not know how its log came to be",
  replication: "replication joins raft, log and store, and is used by the rooms above it, never the other way",
  client: "clients see the public API only",
  scheduler: "the scheduler is a client of the public API, so that it may run on any voter",
  controllers: "controllers are clients of the public API, so that they may run on any voter",
  boards: "slices are made from the public API's objects",
  telemetry: "what the public is told is made of the public API's objects and of what boards say; brokers are ports",
  agent: "a board runs without a voter: it knows its slice and its ports only",
  network: "the network is rendered from Nodes; commands are run by platform",
  apiserver: "the API server stands on the replicated store; controllers and agents are its clients, not its parts",
  doctor: "findings follow from facts alone, so that any board can be written down in a test",
  cli: "the command is a client; what it does to the machine is handed in by daemon",
  dashboard: "the dashboard runs in a browser: it knows the public topics and the public API, and no part of a voter",
};

const tests = "\\.test\\.ts$";
const capability = "^src/capabilities/([^/]+)/";
/** The two folders that may name earlier releases (docs/design/migrations.md). */
const earlier = "^src/(migrations|previous-release)/";
const earlierContracts = `${earlier}contract/`;

const noRoomBut = (room, allowed) => ({
  name: `${room}-imports`,
  severity: "error",
  comment: `${reasons[room]}. Allowed: ${allowed.join(", ") || "nothing"}. Put the port in ${room}, its implementation in platform, and join them in daemon.`,
  from: { path: `^src/${room}/`, pathNot: tests },
  to: {
    path: "^src/",
    // The API server's codec passes every stored object through the migration steps.
    pathNot: [
      `^src/(${[room, ...allowed, "capabilities"].join("|")})/`,
      earlierContracts,
      "^src/migrations/migrate-object",
    ],
  },
});

/** `linux` joins the other sides of its capability with the system, so it may import them. */
const ownSides = (side) => (side === "linux" ? "leader|board|cli|linux" : side);
const noSideBut = (side, allowed) => ({
  name: `${side}-side-imports`,
  severity: "error",
  comment: `The side ${side} may import contracts, its own ${ownSides(side)}, and ${allowed.join(", ")}. Declare what it needs in a contract, and hand that in from a list in daemon.`,
  from: { path: `${capability}${side}/`, pathNot: tests },
  to: {
    path: "^src/",
    pathNot: [
      `^src/(${allowed.join("|")})/`,
      "^src/capabilities/[^/]+/contract/",
      earlierContracts,
      `^src/capabilities/$1/(${ownSides(side)})/`,
    ],
  },
});

const inCapabilities = (names) => `^src/capabilities/(${names.join("|")})/`;
const onlyLowerLayers = (layer, index) => ({
  name: `layer-${index + 1}-imports`,
  severity: "error",
  comment: `${layer.join(", ")} may import only capabilities of lower layers (ARCHITECTURE.md). Declare what a higher one can add, and hand that in from a list in daemon; or move the shared word down.`,
  from: { path: inCapabilities(layer), pathNot: tests },
  to: { path: "^src/capabilities/", pathNot: inCapabilities(["$1", ...layers.slice(0, index).flat()]) },
});

/** Third-party packages and Node's built-ins belong to platform and daemon; these rooms may name these few. */
const packages = {
  lib: "@prometheus-io/client|pretty-bytes|leven",
  // Patterns of custom kinds come from strangers: RE2 is linear in time.
  api: "croner|zod|re2js",
  "api-machinery": "zod|yaml|re2js|@marcbachmann/cel-js|age-encryption|rfc6902",
  protocol: "zod",
  apiserver: "zod|yaml|jose|ws",
  agent: "zod|tar-stream",
  boards: "zod",
  telemetry: "zod",
  cli: "commander|csv-stringify|diff|uqr|yaml|zod",
  replication: "zod",
  store: "zod",
  network: "zod",
  client: "zod|yaml",
  dashboard:
    "pretty-bytes|yaml|zod|preact|@preact/signals|uplot|@xterm/xterm|@xterm/addon-fit|@codemirror/[a-z-]+|@lezer/highlight",
};
const builtins = {
  apiserver: "https|http|zlib|crypto|stream|net|tls|events",
  agent: "fs|fs/promises|path|crypto|net|http|http2|https|stream|stream/promises",
  cli: "process|buffer|fs|fs/promises|os|path|crypto",
  replication: "crypto|zlib",
  store: "crypto|zlib",
  boards: "crypto",
};

/** The same for the sides of capabilities. `linux` may use any. */
const sidePackages = {
  contract: "zod|yaml|re2js|smol-toml",
  leader: "zod",
  board: "zod|tar-stream",
  cli: packages.cli,
  dashboard: packages.dashboard,
};
const sideBuiltins = {
  leader: "crypto|http|stream",
  board: "buffer|crypto|fs|fs/promises|path|stream|stream/promises|util|zlib",
  cli: builtins.cli,
};

/** Small packages without I/O, which every room and side may use. */
const commonPackages = "@exodus/bytes|ipaddr\\.js|p-limit|shlex";

const noPackageBut = (name, path, allowed) => ({
  name: `${name}-packages`,
  severity: "error",
  comment: `Third-party packages stay at the rim: ${name} may use ${allowed ?? "none"} beside the common ones. Declare a port and implement it in an adapter.`,
  from: { path, pathNot: tests },
  to: {
    path: "node_modules/",
    pathNot: `node_modules/(${commonPackages}${allowed ? `|${allowed}` : ""})/`,
    dependencyTypesNot: ["type-only"],
  },
});
const noBuiltinBut = (name, path, allowed) => ({
  name: `${name}-builtins`,
  severity: "error",
  comment: `Node's modules stay at the rim: ${name} may use ${allowed ?? "none"}. Declare a port and implement it in an adapter.`,
  from: { path, pathNot: tests },
  to: { dependencyTypes: ["core"], ...(allowed ? { pathNot: `^(node:)?(${allowed})$` } : {}) },
});

/** @type {import("dependency-cruiser").IConfiguration} */
export default {
  forbidden: [
    ...Object.entries(rooms).flatMap(([room, allowed]) => [
      noRoomBut(room, allowed),
      noPackageBut(room, `^src/${room}/`, packages[room]),
      noBuiltinBut(room, `^src/${room}/`, builtins[room]),
    ]),
    ...Object.entries(sides).map(([side, allowed]) => noSideBut(side, allowed)),
    ...Object.keys(sidePackages).flatMap((side) => [
      noPackageBut(`${side}-side`, `${capability}${side}/`, sidePackages[side]),
      noBuiltinBut(`${side}-side`, `${capability}${side}/`, sideBuiltins[side]),
    ]),
    ...layers.map(onlyLowerLayers),
    {
      name: "capabilities-have-layers",
      severity: "error",
      comment: "Add this capability to `layers`, above all that it imports, and to the drawing in ARCHITECTURE.md.",
      from: { path: "^src/capabilities/", pathNot: inCapabilities(layers.flat()) },
      to: {},
    },
    {
      name: "capabilities-have-sides",
      severity: "error",
      comment: `Every file of a capability lies in one of its sides: ${Object.keys(sides).join(", ")}.`,
      from: { path: "^src/capabilities/", pathNot: [`${capability}(${Object.keys(sides).join("|")})/`, tests] },
      to: {},
    },
    {
      name: "only-lists-import-capabilities",
      severity: "error",
      comment: "A room declares what a capability can add to it. The capability joins by one line in src/daemon/lists.",
      from: { path: "^src/", pathNot: ["^src/(capabilities|daemon/lists)/", earlier, tests] },
      to: { path: "^src/capabilities/" },
    },
    {
      name: "earlier-contracts-imports",
      severity: "error",
      comment: "Every room may import these contracts, so they import only what every contract may.",
      from: { path: earlierContracts, pathNot: tests },
      to: { path: "^src/", pathNot: [`^src/(${sides.contract.join("|")})/`, earlierContracts] },
    },
    {
      name: "nobody-imports-daemon",
      severity: "error",
      comment: "daemon joins the rooms; whoever needs a part of it should receive it as an argument.",
      from: { path: "^src/", pathNot: ["^src/daemon/", tests] },
      to: { path: "^src/daemon/" },
    },
    {
      name: "adapters-are-handed-in",
      severity: "error",
      comment: "Adapters are handed in by daemon. Import the port's type from the room that declares it.",
      from: { path: "^src/", pathNot: ["^src/(daemon|platform)/", `${capability}linux/`, earlier, tests] },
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
