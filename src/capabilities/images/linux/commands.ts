/** The commands of images, and the steps that the commands of other capabilities use. */
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { ImageActions } from "../cli/image-actions.ts";
import { addImageCommands } from "../cli/image-commands.ts";
import { loadImage } from "../cli/load-images.ts";
import type { FileUpload, SentFile } from "../contract/file-upload.ts";

const openImages: ImageActions["openImages"] = async (...given) =>
  (await import("./open-images.ts")).openImages(...given);

const readLogin: ImageActions["readLogin"] = async (registry) =>
  (await import("./user-logins.ts")).requireLogin(registry);

export const offerLogins: ImageActions["offerLogins"] = async (session, isPreview) => {
  const offers = new (await import("./offer-logins.ts")).LoginOffers(session, isPreview);
  return (manifest) => offers.offerFor(manifest);
};

export const imageCommands: CommandSet<ImageActions> = {
  actions: { openImages, readLogin, offerLogins },
  extend: (actions, io) => ({
    commands: { afterToken: (program) => addImageCommands(program, actions, io) },
    applyStep: actions.offerLogins,
  }),
};

/** Loads an image of this machine's engine into the fleet. The caller replaces the pods of an earlier build. */
export async function loadBuiltImage(
  { api, io }: ObjectSession,
  files: AdministratorFiles,
  image: string,
  signal: AbortSignal,
): Promise<void> {
  await using images = await openImages([image], undefined, signal);
  for (const name of images.names)
    await untilAborted(loadImage(new ApiClient(api), images, name, { ...files, restartsPods: true }, io), signal);
}

export async function uploadFile(files: AdministratorFiles, upload: FileUpload): Promise<SentFile> {
  return (await import("./upload-file.ts")).uploadFile(files, upload);
}
