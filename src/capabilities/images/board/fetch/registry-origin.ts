/** Opens an image's repository for a pull, and keeps its blobs private if the pull has credentials for it. */
import type { Credentials } from "#agent/ports/images.ts";
import { splitImageName } from "#api/rules/images/image-name.ts";
import { credentialsMax } from "../../contract/difference-requests.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import type { ImageRequest, Repository } from "../ports.ts";
import { deriveAccessKey } from "../store/access.ts";
import type { Origin } from "./blob-transfer.ts";

/**
 * The origin's keys come from the credentials for the image's registry. If there are none, they come from those for its
 * mirrors and for the targets of redirects. A target is known only after a request, so the list of keys can grow.
 */
export async function openRegistryOrigin(
  board: BoardBlobs,
  { reference, credentials }: Pick<ImageRequest, "reference" | "credentials">,
): Promise<Extract<Origin, { type: "registry" }>> {
  const { registry } = splitImageName(reference);
  const derivations = new Map<string, Promise<string>>();
  const findAndRecordCredentials: Credentials = (name) => {
    const found = credentials(name);
    for (const credential of found) {
      const login = `${credential.username}:${credential.password}`;
      if (!derivations.has(login)) derivations.set(login, deriveAccessKey(credential, registry));
    }
    return found;
  };
  const keys: string[] = [];
  const updateKeys = async () => {
    for (const key of await Promise.all(derivations.values())) if (!keys.includes(key)) keys.push(key);
  };
  const hasOwnCredentials = findAndRecordCredentials(reference).length > 0;
  const opened = await board.openRepository(reference, hasOwnCredentials ? credentials : findAndRecordCredentials);
  await updateKeys();
  const repository: Repository = {
    async resolve(version, signal) {
      const root = await opened.resolve(version, signal);
      await updateKeys();
      return root;
    },
    async *read(blob, from, signal) {
      for await (const chunk of opened.read(blob, from, signal)) {
        if (keys.length < derivations.size) await updateKeys();
        board.catalogue.makePrivate(blob.digest, keys);
        yield chunk;
      }
    },
  };
  const source = { reference, credentials: credentials(reference).slice(0, credentialsMax) };
  return { type: "registry", name: registry, repository, keys, source };
}
