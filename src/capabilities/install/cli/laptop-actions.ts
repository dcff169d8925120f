/** The actions of `boards add` on the machine that runs it. Each throws `UsageError`. */

import type { EnsureOwnerKey, FindOwnerKey } from "#capabilities/upgrades/contract/owner-key.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { BoardShell, ShellRequest } from "./board-shell.ts";
import type { InstallRelease, ReleaseFlags } from "./install-release.ts";
import type { KnownFleet } from "./plan.ts";

export interface VoterKubeconfig {
  /** The output of `bramble kubeconfig`. It may not list the newest voters yet. */
  readonly text: string;
  /** The address of each voter, by its name. */
  readonly voterHosts: ReadonlyMap<string, string>;
}

export interface LaptopActions {
  openInstallRelease(flags: ReleaseFlags, signal: AbortSignal): Promise<InstallRelease>;
  readonly ensureOwnerKey: EnsureOwnerKey;
  readonly findOwnerKey: FindOwnerKey;
  /** Logs in, and becomes root. Also throws `LinkError` and `LoginPromptError`. */
  openBoardShell(request: ShellRequest): Promise<BoardShell>;
  /** Whether the user can answer questions. */
  hasTerminal(): boolean;
  /** Prompts for a password on the terminal, without echo. */
  askPassword(question: string): Promise<string>;
  /** Reads the first line of a file. */
  readPassword(path: string): Promise<string>;
  findKnownFleets(files: AdministratorFiles): Promise<readonly KnownFleet[]>;
  /** Writes a new file that only the user can read, at `path` or else in `~/.kube`. Returns its path. */
  saveKubeconfig(kubeconfig: VoterKubeconfig, path: string | undefined): Promise<string>;
}
