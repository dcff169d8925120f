/** Connects `boards add` to the boards' fleet, and makes sure that this machine has a kubeconfig for it. */
import { ApiError } from "#api/api-error.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { BoardLink } from "./board-link.ts";
import {
  controlByApi,
  controlByShell,
  type FleetControl,
  mayCreateTokens,
  readMembers,
  readVoters,
  tryToken,
} from "./fleet-control.ts";
import type { LaptopActions } from "./laptop-actions.ts";
import type { KnownFleet } from "./plan.ts";

export interface Fleet {
  readonly name: string;
  readonly control: FleetControl;
  /** The names of the fleet's boards and voters at the time of connecting. */
  readonly takenNames: readonly string[];
  /** Returns the path of the fleet's kubeconfig on this machine, and saves one if there is none. */
  keepKubeconfig(): Promise<string>;
}

export interface FleetRoutes {
  readonly name: string;
  /** A running voter among the boards of the command. */
  readonly voter: BoardLink | undefined;
  readonly known: KnownFleet | undefined;
}

/** Connects to the fleet through a voter's shell or a kubeconfig. Throws `UsageError` if that fails or is forbidden. */
export async function connectToFleet(
  routes: FleetRoutes,
  files: AdministratorFiles,
  actions: CliActions & LaptopActions,
  io: CliContext,
): Promise<Fleet> {
  const { name, voter, known } = routes;
  if (voter !== undefined) {
    const control = controlByShell(voter);
    const takenNames = await readNames(control).catch((cause: unknown) => {
      throw new UsageError(`the fleet ${name} does not answer on ${voter.destination}: ${messageOf(cause)}`, { cause });
    });
    const save = async () => {
      const { voterHosts } = await readVoters(control);
      return actions.saveKubeconfig({ text: await voter.run("bramble kubeconfig"), voterHosts }, files.kubeconfig);
    };
    return { name, control, takenNames, keepKubeconfig: async () => known?.path ?? save() };
  }
  if (known === undefined)
    throw new UsageError(
      `no running voter of the fleet ${name} was named: name one too, or give its kubeconfig with --kubeconfig; for a new fleet, give another name with --fleet`,
    );
  try {
    const fleet = await actions.connect(known.isChosen ? files : { dataDir: files.dataDir, kubeconfig: known.path });
    const control = controlByApi(fleet, io);
    // Ask now, because the first token is needed only after the boards have been installed.
    if (await mayCreateTokens(fleet)) {
      await tryToken(fleet, io);
      return { name, control, takenNames: await readNames(control), keepKubeconfig: async () => known.path };
    }
  } catch (cause) {
    if (cause instanceof ApiError && cause.code === 400) throw new UsageError(cause.message, { cause });
    if (!(cause instanceof ApiError && cause.code === 403))
      throw new UsageError(
        `the fleet ${name} of ${known.path} does not answer (${messageOf(cause)}): name one of its voters too; after a rekey, or if the fleet no longer exists, move that file away`,
        { cause },
      );
  }
  throw new UsageError(
    `the user of ${known.path} may not add boards to the fleet ${name}: ask an administrator to add them, or give an administrator's kubeconfig with --kubeconfig`,
  );
}

async function readNames(control: FleetControl): Promise<readonly string[]> {
  const { boards, voters } = await readMembers(control);
  return [...boards.map(({ node }) => node), ...voters];
}
