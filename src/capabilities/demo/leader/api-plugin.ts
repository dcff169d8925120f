/** Adds the plugs to the demo's API, and refuses what would need real boards or the world outside. */
import { ApiError } from "#api/api-error.ts";
import { tokenSecretType } from "#api/board-token.ts";
import { isClaim, isSecret } from "#api/kinds/kind-guards.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import type { ApiPlugin, PluginOperation } from "#apiserver/api-plugin.ts";
import { backupListPath, backupObjectsPath } from "#capabilities/backups/contract/backup-catalogue.ts";
import { copiedClassName, copiesAnnotation } from "#capabilities/volumes/contract/copy-settings.ts";
import { moveToAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { ownValue } from "#lib/own-value.ts";
import { inviteVoterPath, removeBoardPath, removeVoterPath } from "#protocol/operations-exchange.ts";
import { rekeyCheckPath, rekeyPath } from "#protocol/rekey-exchange.ts";
import { explainLimit } from "../contract/explain-limit.ts";
import { type PlugRequest, plugPath, plugRequestSchema } from "../contract/plug.ts";

const deedsOfKinds: Readonly<Record<string, string>> = {
  AlertReceiver: "send alerts",
  BackupSchedule: "make backups",
  BoardSettings: "change a board's settings",
  Device: "use devices",
  LoadedImage: "load images",
  ManifestSource: "read from git",
  MqttBridge: "run a bridge",
  Reboot: "reboot a board (pull its plug instead)",
  ReleaseTrust: "upgrade Bramble",
  Standby: "run a standby",
  TelemetryExport: "publish on another broker",
  Upgrade: "upgrade Bramble",
};

const changeBoards = "add or remove boards and voters";

const deedsOfOperations: Readonly<Record<string, string>> = {
  [inviteVoterPath]: changeBoards,
  [removeBoardPath]: changeBoards,
  [removeVoterPath]: changeBoards,
  [rekeyCheckPath]: "replace its keys",
  [rekeyPath]: "replace its keys",
  [backupListPath]: "read backups",
  [backupObjectsPath]: "read backups",
};

/** `setPlug` throws `ApiError`. */
export function demoApiPlugin(setPlug: (request: PlugRequest) => Promise<void>): ApiPlugin {
  const refusals = Object.entries(deedsOfOperations).map(([path, deed]): [string, PluginOperation] => [
    path,
    () => Promise.reject(ApiError.badRequest(explainLimit(deed))),
  ]);
  return {
    admission: { authorize: [refuseRealWork] },
    operations: {
      ...Object.fromEntries(refusals),
      async [plugPath](_, body) {
        const request = plugRequestSchema.safeParse(body).data;
        if (request === undefined) throw ApiError.badRequest('send {"board": NAME, "isPluggedIn": true or false}');
        await setPlug(request);
        return request;
      },
    },
  };
}

const refuseRealWork: ValidatingStep = (_, { resource, object }) => {
  const deed = object && findImpossibleDeed(resource, object);
  if (deed === undefined) return undefined;
  // `boards add` comes here from a terminal whose KUBECONFIG still names the demo.
  const remedy = deed === changeBoards ? "; to make one, end the demo, then run `bramble boards add`" : "";
  throw ApiError.badRequest(explainLimit(deed) + remedy);
};

function findImpossibleDeed({ group, kind }: { group: string; kind: string }, object: ApiObject): string | undefined {
  if (group === "bramble.io") return ownValue(deedsOfKinds, kind);
  if (isSecret(object) && object.type === tokenSecretType) return changeBoards;
  const isMoved = ownValue(object.metadata.annotations, moveToAnnotation) !== undefined;
  return isMoved || (isClaim(object) && asksForCopy(object)) ? "copy data to another board" : undefined;
}

function asksForCopy({ metadata: { annotations }, spec }: PersistentVolumeClaim): boolean {
  const copies = Number(ownValue(annotations, copiesAnnotation) ?? 0);
  return copies > 0 || spec.storageClassName === copiedClassName;
}
