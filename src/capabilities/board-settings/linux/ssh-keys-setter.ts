/** Adds keys to a user's `authorized_keys`. The user owns that folder, so no link in it is followed. */
import { constants, existsSync } from "node:fs";
import { type FileHandle, mkdir, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { errorCodeOf, ignoreMissing } from "#lib/errors.ts";
import { listOwnKeys, withKeys } from "../board/authorized-keys.ts";
import type { Setter } from "../board/ports.ts";
import type { UserSshKeys } from "../contract/settings.ts";
import { readText, type System } from "./system-files.ts";

interface Account {
  readonly user: string;
  readonly uid: number;
  readonly gid: number;
  readonly folder: string;
}

const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;
const fileBytesMax = 1_000_000;

/** Bramble's keys before the change. */
const changeSchema = z.array(z.object({ user: z.string(), keys: z.array(z.string()) }));

export function sshKeysSetter({ root }: System): Setter<readonly UserSshKeys[], UserSshKeys[]> {
  async function listAccounts(): Promise<Account[]> {
    const lines = ((await readText(join(root, "etc/passwd"))) ?? "").split("\n");
    return lines.flatMap((line) => {
      const [user = "", , uid, gid, , home] = line.split(":");
      if (!home || !existsSync(join(root, home))) return [];
      return { user, uid: Number(uid), gid: Number(gid), folder: join(root, home, ".ssh") };
    });
  }

  async function findAccount(user: string): Promise<Account | undefined> {
    return (await listAccounts()).find((account) => account.user === user);
  }

  async function readKeysOf(user: string) {
    const account = await findAccount(user);
    if (account === undefined)
      throw new Error(`it has no user ${user} with a home directory: create one, or name another`);
    return { account, text: await readKeysFile(account) };
  }

  async function listDiffering(users: readonly UserSshKeys[]): Promise<UserSshKeys[]> {
    const differing: UserSshKeys[] = [];
    for (const { user, keys } of users) {
      const { text } = await readKeysOf(user);
      if (withKeys(text, keys.map(toBytes)) !== text) differing.push({ user, keys: listOwnKeys(text).map(fromBytes) });
    }
    return differing;
  }

  async function setKeys({ user, keys }: UserSshKeys): Promise<void> {
    const { account, text } = await readKeysOf(user);
    const next = withKeys(text, keys.map(toBytes));
    if (next !== text) await writeKeysFile(account, next);
  }

  return {
    effect: "harmless",
    changeSchema,
    findObstacle: (users) => listDiffering(users).then(() => undefined),
    plan: (users) => listDiffering(users).then((before) => (before.length === 0 ? undefined : before)),
    async apply(users) {
      for (const each of users) await setKeys(each);
    },
    findDifference: (users) => listDiffering(users).then(([first]) => first && `the SSH keys of ${first.user} differ`),
    async withdraw(values) {
      let hasChanged = false;
      const failures: unknown[] = [];
      for (const [folder, accounts] of Map.groupBy(await listAccounts(), (account) => account.folder)) {
        const given = values.flat().filter(({ user }) => accounts.some((account) => account.user === user));
        const [account] = accounts;
        if (account === undefined || !existsSync(folder)) continue;
        // Bramble has written no file that it cannot read.
        const text = await readKeysFile(account).catch(() => "");
        const wanted = given.flatMap(({ keys }) => keys.map(toBytes));
        if (listOwnKeys(text).every((key) => wanted.includes(key))) continue;
        // The successor of a key comes at once, or else a stage that has halted would lock the owner out.
        await writeKeysFile(account, withKeys(text, wanted)).catch((thrown: unknown) => failures.push(thrown));
        hasChanged = true;
      }
      if (failures.length > 0) throw failures[0];
      return hasChanged;
    },
    async undo(before) {
      for (const each of before) if ((await findAccount(each.user)) !== undefined) await setKeys(each);
    },
  };
}

/** The file is edited byte by byte, so that the owner's lines stay in whatever encoding they have. */
const toBytes = (text: string) => Buffer.from(text.trim()).toString("latin1");
const fromBytes = (text: string) => Buffer.from(text, "latin1").toString();

/** A path that leads into the open folder, even if the user replaces that meanwhile. */
const within = (folder: FileHandle, name: string) => `/proc/self/fd/${folder.fd}/${name}`;

function openWithoutLink(path: string, flags: number, shownPath: string): Promise<FileHandle | undefined> {
  return open(path, flags | O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch((error: unknown) => {
    if (!["ELOOP", "ENOTDIR"].includes(errorCodeOf(error) ?? "")) return ignoreMissing(error);
    throw new Error(`${shownPath} is a link, or of another type: replace it with what it leads to`);
  });
}

async function readKeysFile(account: Account): Promise<string> {
  const shownPath = join(account.folder, "authorized_keys");
  await using folder = await openWithoutLink(account.folder, O_DIRECTORY, account.folder);
  await using file = folder && (await openWithoutLink(within(folder, "authorized_keys"), 0, shownPath));
  if (file === undefined) return "";
  const found = await file.stat();
  if (!found.isFile() || found.nlink > 1 || found.size > fileBytesMax)
    throw new Error(`${shownPath} is not a plain file of up to 1 MB: replace it`);
  return file.readFile("latin1");
}

async function writeKeysFile({ uid, gid, folder: path }: Account, text: string): Promise<void> {
  const isNew = (await mkdir(path, { mode: 0o700, recursive: true })) !== undefined;
  await using folder = await open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (isNew) await folder.chown(uid, gid);
  const aside = within(folder, "authorized_keys.bramble");
  await rm(aside, { force: true });
  await using file = await open(aside, "wx", 0o600);
  await file.chown(uid, gid);
  await file.writeFile(text, "latin1");
  await file.sync();
  await rename(aside, within(folder, "authorized_keys"));
  await folder.sync();
}
