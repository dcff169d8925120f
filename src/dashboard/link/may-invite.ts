import { tokenNamespace } from "#api/board-token.ts";
import type { Action } from "./kube-api.ts";

export const mayInvite: Action = { verb: "create", group: "", resource: "secrets", namespace: tokenNamespace };
