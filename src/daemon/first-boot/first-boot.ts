/** The first start of a board from a flashed card: reads `bramble.yaml`, sets the system up, joins the fleet, and loads images. */
import { access, chmod, mkdir, readdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ApiError } from "../../api/api-error.ts";
import { type BootFile, readBootFile, withoutSecrets } from "../../cli/boot-file.ts";
import type { FirstBootOptions, JoinOptions, NewBoard } from "../../cli/cli-actions.ts";
import type { SettingsMistake } from "../../cli/settings-file.ts";
import { backoffMs } from "../../lib/backoff.ts";
import { messageOf, UsageError } from "../../lib/errors.ts";
import type { Random } from "../../lib/random.ts";
import type { RunCommand } from "../../platform/host/run-command.ts";
import { writeDurably } from "../../platform/host/write-durably.ts";
import { hostNameOf, type SystemFile, systemFiles } from "./system-files.ts";

const bootFileName = "bramble.yaml";
const errorFileName = "bramble-error.txt";
const retries = { delayMsMin: 2_000, delayMsMax: 60_000 };
/** Retrying does not help: the token is unknown or for another role, or the name is taken. */
const finalCodes = new Set([401, 403, 409]);

export interface FirstBootBoard {
  /** The root of the file system: `/`, except in tests. */
  readonly systemRoot: string;
  readonly run: RunCommand;
  join(options: JoinOptions): Promise<NewBoard>;
  readonly random: Random;
  pause(delayMs: number): Promise<void>;
  readonly ports: JoinOptions["ports"];
  /** Loads the images on the boot partition. Resolves with a line for each one that has failed. */
  loadImages(bootDir: string, progress: (line: string) => void): Promise<readonly string[]>;
}

/**
 * Resolves once the board has joined and the secrets are removed from the boot partition. Retries forever if the fleet
 * does not answer. If the user must fix something, writes it to `bramble-error.txt` and throws `UsageError`.
 */
export async function firstBoot(
  { bootDir, dataDir }: FirstBootOptions,
  board: FirstBootBoard,
  progress: (line: string) => void,
): Promise<void> {
  const path = join(bootDir, bootFileName);
  const errorFile = new ErrorFile(join(bootDir, errorFileName), progress);
  const file = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === "ENOENT") return undefined;
    throw new UsageError(`${path} cannot be read (${messageOf(cause)}): check the card's boot partition`, {
      cause,
    });
  });
  // After a power cut, the board may have joined already; then only the remaining steps run.
  const isMember = await access(join(dataDir, "identity.json")).then(
    () => true,
    () => false,
  );
  if (!isMember) {
    if (file === undefined) {
      throw await errorFile.final(`there is no ${bootFileName} on the boot partition: ${await missingHint(bootDir)}`);
    }
    await setUpAndJoin(file, dataDir, board, errorFile, progress);
  }
  if (file !== undefined) await writeDurably(path, withoutSecrets(file));
  const problems = await board.loadImages(bootDir, progress);
  if (problems.length === 0) await errorFile.remove();
  else
    await errorFile.write(
      "The board has joined, but lacks these images; give them to the fleet with bramble image load:",
      problems,
    );
}

/** Suggests what to do about a missing file. Windows may have added a hidden `.txt` to its name. */
async function missingHint(bootDir: string): Promise<string> {
  const names = await readdir(bootDir).catch(() => []);
  const meant = names.find((name) => /^bramble\.ya?ml/i.test(name));
  return meant === undefined ? "copy bramble.example.yaml and fill it in" : `rename ${meant} to ${bootFileName}`;
}

async function setUpAndJoin(
  bytes: Uint8Array,
  dataDir: string,
  board: FirstBootBoard,
  errorFile: ErrorFile,
  progress: (line: string) => void,
): Promise<void> {
  const read = readBootFile(bytes);
  if (read.kind === "mistaken") {
    throw await errorFile.final(
      `${bootFileName} has mistakes; correct them and start the board again:`,
      read.mistakes.map(mistakeText),
    );
  }
  const { value: file } = read;
  const machineId = await readFile(join(board.systemRoot, "etc/machine-id"), "utf8");
  const hostName = hostNameOf(file, machineId);
  await setUp(file, hostName, board);
  progress(`this board is ${hostName}; joining the fleet at ${file.fleet.address}`);
  const { address: server, token, voter } = file.fleet;
  const options = { server, token, voter, dataDir, name: hostName, labels: file.labels, ports: board.ports };
  const joined = await joinWhenPossible(options, board, errorFile, networkHints(file));
  progress(`${joined.node} at ${joined.address} has joined the fleet ${joined.fleet}`);
}

/** Returns a hint if the Wi-Fi password is missing. That is no error, because the network may be open. */
function networkHints({ wifi }: BootFile): readonly string[] {
  if (wifi === undefined || wifi.password !== undefined) return [];
  return [`${bootFileName} has no password for the Wi-Fi network ${wifi.network}: add one unless the network is open`];
}

function mistakeText({ line, message }: SettingsMistake): string {
  return `line ${line}: ${message}`;
}

async function setUp(file: BootFile, hostName: string, { systemRoot, run }: FirstBootBoard): Promise<void> {
  for (const each of systemFiles(file, hostName)) await writeSystemFile(systemRoot, each);
  await run(["hostname", hostName]);
  if (file.network !== undefined) {
    await run(["networkctl", "reload"]);
    // Without a restart, the wired interface keeps its old addresses.
    await run(["systemctl", "restart", "systemd-networkd.service"]);
  }
  // Do not wait: during boot, systemd may start that unit only after this one has finished.
  if (file.wifi !== undefined) {
    await run(["systemctl", "enable", "--now", "--no-block", "wpa_supplicant@wlan0.service"]);
  }
}

/** `hints` name possible reasons why the fleet does not answer. */
async function joinWhenPossible(
  options: JoinOptions,
  board: FirstBootBoard,
  errorFile: ErrorFile,
  hints: readonly string[],
): Promise<NewBoard> {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await board.join(options);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      if (error.cause instanceof ApiError && finalCodes.has(error.cause.code))
        throw await errorFile.final(error.message);
      await errorFile.write(`The board has not joined yet and keeps trying: ${error.message}`, hints);
      await board.pause(backoffMs(retries, attempt, board.random));
    }
  }
}

/** A file on the boot partition that tells people without a login why the board has not joined. */
class ErrorFile {
  readonly #path: string;
  readonly #progress: (line: string) => void;
  #last = "";

  constructor(path: string, progress: (line: string) => void) {
    this.#path = path;
    this.#progress = progress;
  }

  /** Writes the message only if it has changed, to limit wear on the SD card. */
  async write(message: string, details: readonly string[] = []): Promise<void> {
    const text = [message, ...details.map((detail) => `  - ${detail}`), ""].join("\n");
    if (text === this.#last) return;
    this.#last = text;
    this.#progress(text.trimEnd());
    await writeDurably(this.#path, text);
  }

  async final(message: string, details: readonly string[] = []): Promise<UsageError> {
    await this.write(message, details);
    return new UsageError(`the set-up at the first boot failed: see ${this.#path}`);
  }

  async remove(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}

async function writeSystemFile(systemRoot: string, { path, text, mode }: SystemFile): Promise<void> {
  const target = join(systemRoot, path);
  await mkdir(dirname(target), { recursive: true, mode: path.startsWith("/root/") ? 0o700 : 0o755 });
  await writeDurably(target, text);
  await chmod(target, mode);
}
