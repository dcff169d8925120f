/** `bramble run` has its own module, so that the long-lived process does not keep the other commands in memory. */

import { rename, writeFile } from "node:fs/promises";
import { Command } from "commander";
import { diskRemedy, withDiskRemedy } from "#lib/disk-faults.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import { UsageError } from "#lib/errors.ts";
import type { CliActions, CliContext, RunOptions } from "./cli-actions.ts";
import { defaultConfigurationPath, trialPathsOf } from "./configuration-file.ts";
import { ingressPortsOf } from "./judge-settings.ts";
import { shortenUsageErrors } from "./mistyped-commands.ts";
import { addRunOptions, type RunSettings } from "./run-options.ts";
import { findingText, resolveSettings } from "./settle-settings.ts";
import { toUpkeepSettings } from "./upkeep-options.ts";

const telemetryIntervalMs = 30_000;
const meteredIntervalMs = 15 * 60_000;

/** Creates the `bramble` program without any subcommands. */
export function createEmptyProgram(io: CliContext): Command {
  return (
    new Command("bramble")
      .description("Runs containers on a fleet of small boards, with the Kubernetes API.")
      .exitOverride()
      .configureOutput({ writeOut: (text) => io.out(text), writeErr: (text) => io.err(text) })
      // Options after a subcommand belong to that subcommand, even `--version`.
      .enablePositionalOptions()
  );
}

/** Creates the `bramble` program with only the `run` subcommand. */
export function buildRunProgram(actions: CliActions, io: CliContext): Command {
  const program = createEmptyProgram(io);
  addRunCommand(program, actions, io);
  shortenUsageErrors(program);
  return program;
}

export function addRunCommand(program: Command, actions: CliActions, io: CliContext): void {
  addRunOptions(program.command("run"))
    .description("run this board in the foreground")
    .action(async (_: unknown, command: Command) => {
      const trial = trialPathsOf(command.opts<RunSettings>().config ?? defaultConfigurationPath);
      const triedPath = await rename(trial.offered, trial.taken).then(
        () => trial.taken,
        () => undefined,
      );
      const { path, findings, configuration } = await resolveSettings(command, actions, triedPath);
      const [first, ...others] = findings.filter(({ severity }) => severity === "fatal");
      if (first !== undefined) {
        if (triedPath !== undefined) await writeFile(trial.refusal, first.message);
        const more = others.length === 0 ? "" : ` (and ${others.length} more: see \`bramble config check ${path}\`)`;
        throw new UsageError(`${findingText(path, first)}${more}`);
      }
      for (const finding of findings) io.err(`warning: ${findingText(path, finding)}\n`);
      const options = { ...toRunOptions(command.opts<RunSettings>()), ...(configuration && { configuration }) };
      await actions.run(options).catch((cause: unknown) => {
        throw diskRemedy(cause) === undefined ? cause : new UsageError(withDiskRemedy(cause), { cause });
      });
    });
}

function toRunOptions(settings: RunSettings): RunOptions {
  const { dataDir, logLevel, metered, homeAssistant, auditLog, staticPodPath, staticPodUrl, httpProxy } = settings;
  const forwardedServers = settings.serverName.filter((name) => parseEndpoint(name) !== undefined);
  return {
    dataDir,
    logLevel,
    metered,
    homeAssistant,
    telemetryIntervalMs: settings.telemetryInterval ?? (metered ? meteredIntervalMs : telemetryIntervalMs),
    serverNames: Array.from(new Set(settings.serverName.map((name) => parseEndpoint(name)?.host ?? name))),
    ...(forwardedServers.length > 0 && { forwardedServers }),
    ingressPorts: ingressPortsOf(settings),
    remoteAccess: { allowed: settings.remoteAccess, sshPort: settings.sshPort },
    staticPods: {
      ...(staticPodPath !== undefined && { path: staticPodPath }),
      ...(staticPodUrl !== undefined && { url: staticPodUrl }),
    },
    ...(httpProxy !== undefined && { proxy: { url: httpProxy, exceptions: settings.httpProxyExceptions ?? [] } }),
    upkeep: toUpkeepSettings(settings),
    historyRevisions: settings.history,
    historyAgeMs: settings.historyAge,
    ...(auditLog !== undefined && { audit: { file: auditLog, level: settings.auditLevel } }),
  };
}
