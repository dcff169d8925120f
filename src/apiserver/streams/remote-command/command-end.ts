/** The exit status of a command, in each version of Kubernetes' remote command protocol. */
import type { StreamEnd } from "#protocol/board-stream.ts";
import { boardErrorToApi } from "../board-refusal.ts";

/** Versions 1 to 3 send a message for a failure and nothing for success. Version 4 and later send a `Status`. */
export type EndForm = "text" | "status";

export function encodeExitStatus(end: StreamEnd, form: EndForm): Uint8Array {
  const status = statusOf(end);
  if (form === "status") return new TextEncoder().encode(JSON.stringify(status));
  return new TextEncoder().encode("message" in status ? status.message : "");
}

function statusOf(end: StreamEnd) {
  if (end.type === "failed") return { ...boardErrorToApi(end).toStatus(), message: end.message };
  const code = end.type === "exited" ? end.code : 0;
  if (code === 0) return { metadata: {}, status: "Success" };
  return {
    metadata: {},
    status: "Failure",
    message: `command terminated with non-zero exit code: exit status ${code}`,
    reason: "NonZeroExitCode",
    details: { causes: [{ reason: "ExitCode", message: String(code) }] },
  };
}
