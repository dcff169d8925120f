/** Boards of earlier releases ignore these annotations of a pod template, so admission refuses them or warns of them. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import type { Feature } from "#apiserver/admission/release-features.ts";
import { requiredPathsAnnotation } from "../contract/annotations.ts";
import { hasPodField } from "../contract/pod-fields.ts";
import { hostnameAnnotation } from "../contract/pod-names.ts";

interface Workload {
  readonly spec?: { readonly template?: { readonly metadata?: Partial<ApiObject["metadata"]> } };
}

function readPodAnnotation(object: ApiObject, key: string): string | undefined {
  const metadata = object.kind === "Pod" ? object.metadata : (object as Workload).spec?.template?.metadata;
  return metadata?.annotations?.[key];
}

export const fleetFilesFeatures: readonly Feature[] = [
  {
    name: "the volumes of global services",
    needs: "PerBoardClaims",
    onOlderBoards: "such a service is neither started nor updated there",
    isUsedBy: (object) => readPodAnnotation(object, perBoardClaimsAnnotation) !== undefined,
  },
  {
    name: "mounts with create_host_path: false",
    needs: "ComposeRequiredPaths",
    onOlderBoards: "a missing path is created there, as a folder of root",
    isUsedBy: (object) => readPodAnnotation(object, requiredPathsAnnotation) !== undefined,
  },
  {
    name: "host names with Swarm's templates",
    needs: "ComposeHostnameTemplates",
    onOlderBoards: "the host name is the pod's name there",
    isUsedBy: (object) => hasPodField(readPodAnnotation(object, hostnameAnnotation) ?? ""),
  },
];
