/** `bramble card prepare`: checks the card and the release, gets the board's admission to a fleet, and writes the card. */
import { ApiError } from "#api/api-error.ts";
import { bootFileName, errorFileName, removalNote } from "#cli/boot-file.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { ProgressBar } from "#cli/progress-bar.ts";
import { formatUtcTime, issueToken } from "#cli/token-commands.ts";
import type { EngineName } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { formatJoinToken, type JoinToken } from "#lib/join-token.ts";
import type { CardActions, SignInRequest } from "./card-actions.ts";
import { firstBootScript } from "./card-scripts.ts";
import { type BoardSettings, editBootFile, type Membership } from "./edit-boot-file.ts";
import type { BoardArchitecture, CheckedFile, InstallRelease, ReleaseFlags } from "./install-release.ts";
import { type Card, findMisnamedFiles, hasOwnImage, planCard, readCardText } from "./plan-card.ts";

export interface PrepareFlags extends AdministratorFiles, BoardSettings, ReleaseFlags {
  readonly found?: string;
  readonly join?: string;
  readonly token?: JoinToken;
  readonly voter: boolean;
  /** The lifetime of the join token, in milliseconds; undefined for no end. */
  readonly ttl: number | undefined;
  readonly approval?: boolean;
  readonly engine?: EngineName;
  readonly arch: BoardArchitecture;
}

type Actions = CardActions & Pick<CliActions, "connect">;

interface Admission {
  readonly membership: Membership;
  /** Instructions for the user's next step. */
  readonly advice: string;
}

/** Prepares a card, or throws `UsageError`. Changes neither the card nor the fleet until all checks have passed. */
export async function prepareCard(path: string, flags: PrepareFlags, actions: Actions, io: CliContext): Promise<void> {
  const card = await actions.readCard(path);
  if (readCardText(card, bootFileName).includes(removalNote))
    throw new UsageError(
      `the board of ${path} has joined a fleet already, and would stay in it: write the card again, which deletes its pods and data; if you copied ${bootFileName} from another card, delete it`,
    );
  const plan = hasOwnImage(card) ? { files: [], notes: [] } : planCard(card);
  // A trial edit, which throws early if the user's settings in `bramble.yaml` are invalid.
  editBootFile(card, { newFleet: { name: "bramble" } }, flags);
  await using release = await openRelease(card, flags, actions);
  const files = release && (await checkRelease(release, flags.arch, io));
  await actions.requireCardSpace(path, files ?? []);

  const { membership, advice } = await prepareAdmission(card, flags, actions, io);
  const bootFile = { name: bootFileName, content: editBootFile(card, membership, flags) };
  const settings = { engine: flags.engine, aptUrl: release?.aptUrl };
  const installer = files && { release: files, firstBootScript: firstBootScript(settings) };
  await actions.writeCard(path, [bootFile, ...plan.files], installer);
  for (const note of [...plan.notes, ...findMisnamedFiles(card)]) io.err(`${note}\n`);
  io.out(`${path} is prepared${release === undefined ? "" : ` with Bramble ${release.version}`}. ${advice}
If the board does not appear, read ${errorFileName} on its card.
`);
}

/** Opens the release to copy to the card. Returns undefined for Bramble's own images, which need none. */
async function openRelease(card: Card, flags: PrepareFlags, actions: Actions): Promise<InstallRelease | undefined> {
  if (hasOwnImage(card)) {
    if (flags.engine !== undefined)
      throw new UsageError(`${card.path} has one of Bramble's own images, which brings its engine: remove --engine`);
    return undefined;
  }
  return actions.openInstallRelease(flags, new AbortController().signal);
}

async function checkRelease(
  release: InstallRelease,
  architecture: BoardArchitecture,
  io: CliContext,
): Promise<readonly CheckedFile[]> {
  const bar = new ProgressBar(io);
  try {
    return await release.filesFor({ architecture, hasDpkg: true }, (...progress) => bar.show(...progress));
  } finally {
    bar.clear();
  }
}

async function prepareAdmission(card: Card, flags: PrepareFlags, actions: Actions, io: CliContext): Promise<Admission> {
  const { found, join, token, voter } = flags;
  if (found !== undefined) {
    // Whoever brings a release or an image has a key of their own for it.
    const ownerKey = flags.release === undefined && !hasOwnImage(card) ? await actions.ensureOwnerKey() : undefined;
    return admitAsFounder(card, found, await actions.requestSignIn(found, ownerKey), io);
  }
  if (token === undefined) return admitWithNewToken(flags, actions, io);
  if (join === undefined) throw new UsageError("a token needs the address of a voter: give it with --join");
  return {
    membership: { fleet: { address: join, token: formatJoinToken(token), voter } },
    advice: `Eject the card and start the board: it joins the fleet at ${join}.`,
  };
}

function admitAsFounder(card: Card, fleet: string, { laptop, isReused }: SignInRequest, io: CliContext): Admission {
  if (isReused && !readCardText(card, bootFileName).includes(laptop.secret))
    io.err(
      `warning: this laptop has already prepared a card that founds ${fleet}, and two such cards make two separate fleets: if you still have that card, start its board, sign in, and prepare this card again without --found\n`,
    );
  return {
    membership: { newFleet: { name: fleet, laptop } },
    advice: `Eject the card and start the board: it founds the fleet ${fleet}. Then, on this laptop:\n\n    bramble card sign-in BOARD-NAME-OR-ADDRESS\n\nPrepare the other cards after that, without --found.`,
  };
}

async function admitWithNewToken(flags: PrepareFlags, actions: Actions, io: CliContext): Promise<Admission> {
  const { join, voter, approval = false, name, ttl: ttlMs } = flags;
  const fleet = await actions.connect(await chooseKubeconfig(flags, actions));
  const address = join ?? fleet.server;
  if (join === undefined && /^(localhost|127\.[\d.]+|\[::1\]):/.test(address))
    throw new UsageError(`the board cannot reach the fleet at ${address}: give a voter's address with --join`);
  const description = name === undefined ? "a card" : `the card of ${name}`;
  const { token, expiresMs } = await issueToken(fleet, { ttlMs, voter, approval, description }, io).catch(
    (cause: unknown) => {
      if (!(cause instanceof ApiError && cause.code === 403)) throw cause;
      throw new UsageError(
        `the kubeconfig's user may not add boards to the fleet ${fleet.fleet}: ask an administrator for a token, and give it with --token and --join`,
        { cause },
      );
    },
  );
  const deadline = expiresMs === undefined ? "" : ` before ${formatUtcTime(expiresMs)}`;
  const outcome = approval
    ? `it asks to join the fleet ${fleet.fleet}, and shows in \`bramble boards waiting\`. Until then you can copy the card for other boards`
    : `it joins the fleet ${fleet.fleet}`;
  return {
    membership: { fleet: { address, token, voter } },
    advice: `Eject the card and start the board${deadline}: ${outcome}.`,
  };
}

/** The kubeconfig that the user chose, or else that of this laptop's only fleet. */
async function chooseKubeconfig(files: AdministratorFiles, actions: Actions): Promise<AdministratorFiles> {
  if (files.kubeconfig !== undefined) return files;
  const known = await actions.findKnownFleets(files);
  const [first] = known;
  if (first === undefined)
    throw new UsageError(
      "this laptop has no kubeconfig of a fleet: give --kubeconfig, or --found NAME for a new fleet; if another card founds the fleet, start its board and run `bramble card sign-in` first",
    );
  if (first.isChosen) return files;
  if (known.every(({ caSha256 }) => caSha256 === first.caSha256))
    return { dataDir: files.dataDir, kubeconfig: first.path };
  const fleets = known.map(({ fleet, path }) => `${fleet} in ${path}`).join(", ");
  throw new UsageError(`this laptop has kubeconfigs of several fleets (${fleets}): choose one with --kubeconfig`);
}
