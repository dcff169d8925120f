/** Starts the process of the board's name server, which may outlive this process. */
import { UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { identifyProcess, type LastingProcess, spawnDetachedServer } from "#platform/host/lasting-process.ts";
import { programVersion } from "#platform/host/program-version.ts";
import { isInstalled, runCommand } from "#platform/host/run-command.ts";
import { type NewerSetting, newerSettings } from "../board/server-config.ts";

const program = "unbound";
const oldestVersion = "1.13";
const logLineLengthMax = 500;

export function hasServerProgram(): boolean {
  return isInstalled(program);
}

/** The newer settings that this unbound accepts; none if `unbound-checkconf` is missing. */
export async function detectSupportedSettings(): Promise<readonly NewerSetting[]> {
  const answers = newerSettings.map((setting) =>
    runCommand([`${program}-checkconf`, "-o", setting, "/dev/null"]).then(
      () => true,
      () => false,
    ),
  );
  const isKnown = await Promise.all(answers);
  return newerSettings.filter((_, index) => isKnown[index]);
}

export interface StartedServer extends LastingProcess {
  /** Resolves with an error message: `what` went wrong, the server's last output, its version and the remedy. */
  readonly explain: (what: string) => Promise<string>;
}

/**
 * Starts unbound in a session of its own. `config` goes through a pipe: AppArmor may keep unbound from reading
 * Bramble's files, and no file is left behind. Throws `UsageError` if the program is missing.
 */
export async function startServer(config: string, log: Logger): Promise<StartedServer> {
  if (!hasServerProgram())
    throw new UsageError(`The program ${program} is missing; install it with: apt-get install ${program}`);
  const script = `exec ${program} -d -c /dev/stdin <<'END'\n${config}END\n`;
  const child = spawnDetachedServer(["sh", "-c", script], "pipe");
  child.on("error", (error) => log.warn("cannot start the name server", { cause: error.message }));
  let output = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    output = (output + text).slice(-logLineLengthMax);
    for (const line of text.trim().split("\n"))
      log.debug("output of the name server", { line: line.slice(0, logLineLengthMax) });
  });
  // The server's output pipe must not keep this process from ending.
  (child.stderr as unknown as { unref(): void }).unref();
  const { pid } = child;
  const started = pid === undefined ? undefined : identifyProcess(pid);
  const explain = async (what: string) => {
    const version = await programVersion([program, "-V"]);
    // Remove times and process IDs, so that the same failure always gives the same text.
    const lines = output.trim().replace(/^.*unbound\[[\d:]+\] /gm, "");
    const said = lines === "" ? "" : ` (${lines.replaceAll("\n", "; ")})`;
    return `${version} ${what}${said}. Bramble needs ${program} ${oldestVersion} or newer: if it is older or damaged, run apt-get install --reinstall ${program}`;
  };
  if (started === undefined) throw new Error(await explain("ended at once"));
  return { ...started, explain };
}
