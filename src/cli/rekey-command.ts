/** `bramble rekey`: gives a running fleet a new CA, and new keys for tokens and Secrets. */
import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { successBody } from "#client/reply.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { retry } from "#lib/poll.ts";
import { rotateKeyPath } from "#protocol/operations-exchange.ts";
import {
  type RekeyAnswer,
  type RekeyCheck,
  rekeyAnswerSchema,
  rekeyCheckPath,
  rekeyCheckSchema,
  rekeyPath,
} from "#protocol/rekey-exchange.ts";
import type { AdministratorFiles, CliActions, CliContext } from "./cli-actions.ts";
import type { CommandSet } from "./command-set.ts";
import { addConnectionOptions } from "./shared-options.ts";

/** The file that receives the new credentials. */
export interface KubeconfigTarget {
  readonly path: string;
  /** Whether the credentials go to a new file. The kubeconfig in use then stays unchanged, and stops working. */
  readonly isNewFile: boolean;
  /** The options for connecting with the new kubeconfig, once it is saved. */
  readonly files: AdministratorFiles;
  save(answer: RekeyAnswer): Promise<void>;
}

interface RekeyActions {
  openKubeconfigTarget(files: AdministratorFiles): Promise<KubeconfigTarget>;
}

interface RekeyFlags extends AdministratorFiles {
  readonly yes?: boolean;
}

const votersBack = { everyMs: 1_000, timeoutMs: 120_000 };
const wayBack = "`bramble kubeconfig`, as root on a voter, prints a kubeconfig that works";

export function rekeyCommands(openKubeconfigTarget: RekeyActions["openKubeconfigTarget"]): CommandSet<RekeyActions> {
  return {
    actions: { openKubeconfigTarget },
    extend: (actions, io) => ({
      commands: {
        afterSnapshot(program) {
          addConnectionOptions(
            program.command("rekey").description("replace the fleet's CA and keys, after a voter was stolen"),
          )
            .option("-y, --yes", "do not ask for confirmation")
            .action((flags: RekeyFlags) => rekey(actions, flags, io));
        },
      },
    }),
  };
}

async function rekey(actions: CliActions & RekeyActions, flags: RekeyFlags, io: CliContext): Promise<void> {
  const { api, fleet } = await actions.connect(flags);
  const check = await checkFleet(api);
  const target = await actions.openKubeconfigTarget(flags);
  io.err(describeEffects(check, target));
  if (flags.yes !== true && !(await io.ask?.(`Rekey the fleet ${fleet}?`))) {
    throw new UsageError("nothing was changed: confirm on a terminal, or add --yes");
  }
  // Ctrl-C waits for this step, because the response holds the only copy of the new credential.
  await io.interruptible(() => rekeyAndSave(api, target));
  io.err(`the fleet has new keys, and ${target.path} has your new certificate\nwaiting for the voters\n`);
  // Rotating the encryption key needs every voter, so its success also shows that all of them have the new CA.
  const encryptAgain = async () => post((await actions.connect(target.files)).api, rotateKeyPath);
  await retry(io, votersBack, () => true, encryptAgain).catch((cause: unknown) => {
    throw new UsageError(
      `the fleet has new keys, but not all voters are back (${messageOf(cause)}): they follow by themselves; then run \`bramble encryption rotate\``,
      { cause },
    );
  });
  io.out(`${fleet} is rekeyed: its voters refuse the old keys, and each board follows when it reaches a voter\n`);
  io.err(describeNextSteps(target));
}

async function checkFleet(api: ApiTransport): Promise<RekeyCheck> {
  const reply = await api.request({ method: "POST", path: rekeyCheckPath, body: {} });
  if (reply.status !== 404) return rekeyCheckSchema.parse(successBody(reply));
  throw new UsageError("only the fleet's administrator may rekey it: use that kubeconfig");
}

async function rekeyAndSave(api: ApiTransport, target: KubeconfigTarget): Promise<void> {
  try {
    await target.save(rekeyAnswerSchema.parse(await post(api, rekeyPath)));
  } catch (cause) {
    if (cause instanceof ApiError && cause.code < 500) throw cause;
    throw new UsageError(
      `the fleet may have new keys, but ${target.path} does not (${messageOf(cause)}): ${wayBack}; run \`bramble rekey\` again with it`,
      { cause },
    );
  }
}

function describeEffects({ boards }: RekeyCheck, { path, isNewFile }: KubeconfigTarget): string {
  const names = boards.map(({ node, isAway }) => (isAway ? `${node} (away)` : node)).sort();
  const yours = isNewFile ? `yours too: you get a new one, ${path}` : `but ${path} gets a new certificate`;
  return `These boards get new certificates: ${names.join(", ")}.
If one of them is stolen or unknown to you, stop now, and remove it with \`bramble boards remove --stolen\`.

Pods keep running, and the API pauses for some seconds. These stop working:
  - every kubeconfig and certificate of a person or program, ${yours}
  - join tokens, signed-in browsers, telemetry readers, and copies of service account tokens

A thief also knows what your Secrets contain: change them afterwards. That includes the password of your backups.
Backups will not store the new keys in a repository that a board in \`bramble boards stolen\` could open. If the thief
has a password of backups from elsewhere, stop now, and suspend that BackupSchedule until it has a new repository.
`;
}

function describeNextSteps({ path, isNewFile }: KubeconfigTarget): string {
  const grants = "Revoke each grant that `bramble access list` shows, and create it again: its token has ended.\n";
  const backups =
    "Boards no longer accept a fleet that is restored from an earlier backup or snapshot. Each BackupSchedule makes a new backup now, unless it is suspended: check that with `bramble get backupschedules`. Save new snapshots yourself.\n";
  if (!isNewFile) return `${grants}${backups}`;
  return `The kubeconfig that you used has stopped working. From now on, set KUBECONFIG to ${path}, or give it with --kubeconfig.\n${grants}${backups}`;
}

async function post(api: ApiTransport, path: string): Promise<unknown> {
  return successBody(await api.request({ method: "POST", path, body: {} }));
}
