/** Decrypts the files of a kept project that SOPS has encrypted, with the keys of this machine. */
import { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import type { ProjectInputs } from "#capabilities/compose/contract/kept-project.ts";

export type ReadAgeKeys = ConstructorParameters<typeof FileDecrypter>[0];

export async function unlockInputs({ request, options }: ProjectInputs, readKeys: ReadAgeKeys): Promise<ProjectInputs> {
  const decrypter = new FileDecrypter(readKeys);
  await decrypter.runWithDecryption((decrypt) => openProject({ request: { ...request, decrypt }, options }));
  return { request: { ...request, decrypt: decrypter.decryptAgain }, options, decrypted: decrypter.listPaths() };
}
