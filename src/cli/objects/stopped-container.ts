import { messageOf, UsageError } from "#lib/errors.ts";

/** For `catch`: adds cause and remedy to the kubelet's words for a container that does not run. Always throws. */
export function explainStoppedContainer(error: unknown): never {
  const message = messageOf(error);
  if (!message.includes('container not found ("')) throw error;
  throw new UsageError(
    `${message}: it does not run now. \`bramble logs\` may tell why, and \`bramble volume files\` reaches the files of its claims`,
    { cause: error },
  );
}
