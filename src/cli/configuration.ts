/**
 * The configuration file of `bramble run`. Its keys are the names of the flags, which take precedence. An unknown key
 * is refused, so that a typing mistake cannot go unnoticed.
 */

import { z } from "zod";
import { parseEndpoint } from "#lib/endpoint.ts";
import { auditLevels, logLevels, remoteAccessChoices } from "./cli-actions.ts";
import { durationParser, intervalParser, revisionsMax, revisionsMin, webUrlParser } from "./option-values.ts";
import { proxyExceptionsParser, proxyUrlParser } from "./proxy-options.ts";
import { type ReadSettings, readSettings, schemaFromParser } from "./settings-file.ts";
import { evictionParser, logBudgetParser, logSizeParser, reservedParser } from "./upkeep-options.ts";

const absolutePath = z.string().regex(/^\//, "must be an absolute path");
const duration = (key: string) => schemaFromParser(durationParser(key));
const interval = (key: string) => schemaFromParser(intervalParser(key));

/** The schema of the configuration file. Each key is a flag of `bramble run`, written in camel case. */
export const configurationSchema = z
  .strictObject({
    dataDir: absolutePath.meta({
      description:
        "The directory with the board's keys, its volumes and, on a voter, the fleet's state. If you change it, also change `ConditionPathExists` of the service with `systemctl edit bramble`.",
    }),
    logLevel: z.enum(logLevels).meta({ description: "The least severe messages to log." }),
    history: z.int().min(revisionsMin).max(revisionsMax).meta({
      description:
        "The number of past changes that the leading voter keeps, so that clients can resume a watch after an interruption. More changes need more memory.",
    }),
    historyAge: duration("historyAge").meta({
      description: "The maximum age of these changes; the stricter limit applies. A number with `s`, `m`, `h` or `d`.",
    }),
    auditLog: absolutePath.meta({
      description: "The file for a voter's log of API requests, 32 MB at most. By default there is no such log.",
    }),
    auditLevel: z.enum(auditLevels).meta({
      description:
        "The content of the audit log: only the requests (`Metadata`), or also the submitted objects (`Request`).",
    }),
    telemetryInterval: interval("telemetryInterval").meta({
      description:
        "How often the board sends its measurements over MQTT; `0` for never. On a metered board the default is 15m.",
      usually: "30s",
    }),
    metered: z.boolean("must be true or false").meta({
      description:
        "Reduces traffic, for links that cost money. The fleet then notices the loss of this board after 90 s instead of 6 s.",
    }),
    homeAssistant: z.boolean("must be true or false").meta({
      description: "On a voter: presents each board of the fleet to Home Assistant as a device.",
    }),
    serverName: z
      .array(
        z
          .string()
          .refine(
            (name) => (parseEndpoint(name) ?? parseEndpoint(`${name}:1`)) !== undefined,
            "must be a host name, with or without a port",
          ),
      )
      .meta({
        description:
          "On a voter: further names or addresses under which browsers, kubectl and boards reach it [from outside](guides/from-outside.md). A port, as in `home.example.org:443`, is the one that leads to the API there.",
      }),
    ingressHttpPort: z.int().min(0).max(65_535).meta({
      description: "The board's port for Ingresses, while there are any; `0` for none.",
    }),
    ingressHttpsPort: z.int().min(0).max(65_535).meta({
      description: "The same for HTTPS.",
    }),
    remoteAccess: z.enum(remoteAccessChoices).meta({
      description:
        "Which of [`bramble ssh` and `bramble tunnel`](guides/reach-a-board.md) this board accepts. No role overrides this.",
    }),
    sshPort: z.int().min(1).max(65_535).meta({ description: "The port of this board's sshd, for `bramble ssh`." }),
    staticPodPath: absolutePath.meta({
      description:
        "A folder with manifests of pods that this board runs by itself, without the API ([static pods](guides/static-pods.md)).",
    }),
    staticPodUrl: schemaFromParser(webUrlParser("staticPodUrl")).meta({
      description: "The address of such a manifest on a web server, which is read every 20 s.",
    }),
    httpProxy: schemaFromParser(proxyUrlParser("httpProxy")).meta({
      description:
        "The [proxy](guides/behind-a-proxy.md) through which this board reaches registries, git servers, receivers of alerts and other web servers, such as `http://user:password@proxy.example:3128`.",
    }),
    httpProxyExceptions: schemaFromParser(proxyExceptionsParser("httpProxyExceptions")).meta({
      description:
        "Hosts, domains and address ranges that are reached without that proxy, separated by commas. The fleet and private addresses always are.",
    }),
    evictionHard: schemaFromParser(evictionParser("evictionHard")).meta({
      description:
        "The board [evicts pods](operations.md#when-a-board-runs-short) when it has less left than this of memory, disk space, inodes or processes: amounts or shares, separated by commas. Signals that are not named keep their defaults.",
    }),
    imageGcHighThreshold: z.int().min(1).max(99).meta({
      description: "Unused images are removed when the usage of their disk exceeds this percentage.",
    }),
    imageGcLowThreshold: z.int().min(1).max(99).meta({
      description: "Removing unused images stops when the disk usage falls to this percentage.",
    }),
    systemReserved: schemaFromParser(reservedParser("systemReserved")).meta({
      description: "Memory and disk space that pods cannot request, because the board's own programs need them.",
    }),
    containerLogMaxSize: schemaFromParser(logSizeParser("containerLogMaxSize")).meta({
      description: "The size at which a container's log file is replaced. Each container keeps two files.",
    }),
    keptLogsMaxSize: schemaFromParser(logBudgetParser("keptLogsMaxSize")).meta({
      description:
        "The size of all [logs of deleted pods](guides/monitoring.md#logs) and earlier containers on this board; `0` keeps none.",
    }),
    keptLogsMaxAge: duration("keptLogsMaxAge").meta({ description: "How long these logs are kept." }),
  })
  .partial();

export type Configuration = z.infer<typeof configurationSchema>;

export function parseConfiguration(file: Uint8Array): ReadSettings<Configuration> {
  return readSettings(file, configurationSchema);
}
