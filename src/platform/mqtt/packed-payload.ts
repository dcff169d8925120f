/**
 * Compresses the JSON messages between a board and its voter. A board offers this in its `hello`, and does the same
 * once the voter has sent it a compressed message. Each message stands alone, because any one may be lost.
 */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { memoize } from "#lib/memoize.ts";
import type { DownKind, UpKind } from "#protocol/board-link.ts";
import { telemetryKind } from "./topics.ts";

type SentKind = UpKind | typeof telemetryKind;

/** The first byte of a compressed message. It names the dictionary, and no JSON begins with it. */
const packedMark = 1;
const packedKinds: readonly string[] = ["slice", "fleet", "report", telemetryKind];
/** Larger messages are sent as they are, so that a few bytes never unpack to much. */
const unpackedBytesMax = 256 << 10;

/** Text that most messages repeat. It belongs to the protocol: another text needs another mark. */
const dictionary = Buffer.from(
  [
    '{"metrics":{"measured":"Z","uptimeSeconds":"cpuShare":0.0,"load1":0.,"memory":{"usedBytes":,"totalBytes":},',
    '"disk":{"usedBytes":,"temperatureCelsius":,"underVoltage":false,"throttled":false,"link":{"receivedBytes":',
    ',"sentBytes":},"pods":,"diskWrites":{"disk":"mmcblk0","bytesPerDay":,"measuredSeconds":}},"mesh":{"measured":"',
    'Z","peers":[{"node":"","endpoint":":51820","handshakeAgeSeconds":,"receivedBytes":0,"sentBytes":0},{"node":"',
    '"uplink":{"month":"bytes":{"images":0,"fleet":,"telemetry":,"logs":0,"readings":0,"pods":0,"other":',
    '"volumes":[{"volume":"pvc-","usedBytes":,"freeBytes":,"usage":[["',
    '{"type":"event","event":{"involvedObject":{"fieldPath":"spec.containers{"reason":"message":"Normal","count":1,',
    '"firstTimestamp":"lastTimestamp":"source":{"component":"kubelet","host":"items":[{"type":"podStatus","status":{',
    '"phase":"Running","conditions":[{"type":"PodScheduled","Initialized","ContainersReady","status":"True",',
    '"lastTransitionTime":"hostIP":"podIPs":[{"ip":"startTime":"qosClass":"BestEffort","containerStatuses":[{',
    '"state":{"running":{"startedAt":"terminated":{"exitCode":0,"finishedAt":"lastState":{},"restartCount":0,',
    '"started":true,"imageID":"containerID":"sha256:"session":"creationTimestamp":"deletionTimestamp":',
    '"deletionGracePeriodSeconds":30,"generateName":"controller-revision-hash":"pod-template-hash":"annotations":{',
    '"bramble.io/"ownerReferences":[{"apiVersion":"apps/v1","kind":"DaemonSet","uid":"controller":true,',
    '"blockOwnerDeletion":true}],"spec":{"containers":[{"image":"imagePullPolicy":"IfNotPresent","env":[{"value":',
    '"containerPort":"resources":{},"terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File",',
    '"volumeMounts":[{"readOnly":true,"mountPath":"/var/run/secrets/kubernetes.io/serviceaccount"}]}],"volumes":[{',
    '"name":"kube-api-access-"projected":{"defaultMode":420,"sources":[{"serviceAccountToken":{"expirationSeconds":',
    '"path":"token"}},{"configMap":{"name":"kube-root-ca.crt","key":"ca.crt"{"downwardAPI":{"fieldRef":{"fieldPath":',
    '"restartPolicy":"Always","terminationGracePeriodSeconds":30,"dnsPolicy":"ClusterFirst","serviceAccountName":',
    '"schedulerName":"default-scheduler","enableServiceLinks":true,"preemptionPolicy":"PreemptLowerPriority",',
    '"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{',
    '"matchFields":[{"tolerations":[{"key":"node.kubernetes.io/not-ready","operator":"Exists","effect":"NoExecute"},',
    'unreachable disk-pressure memory-pressure pid-pressure unschedulable","operator":"Exists","effect":"NoSchedule"},',
    '{"apiVersion":"v1","kind":"Node","bramble.io/wireguard-public-key":"podCIDR":"InternalIP","kind":"PolicyPeer",',
    '"groups":["ports":[{"protocol":"TCP","port":"addressType":"IPv4","labels":{"kubernetes.io/service-name":',
    '"metadata":{"name":"namespace":"default","resourceVersion":"NetworkPolicy":"Namespace":"Pod":"Node":',
    '{"type":"change","epoch":"sequence":"revisions":{"Service":"EndpointSlice":"IngressClass":"},"after":"digest":"',
    '","upserts":[],"removes":[],"patches":[{"key":"EndpointSlice default/","gone":[],"endpoints":[',
    '{"addresses":["10.42."],"conditions":{"ready":false,"serving":true,"terminating":true},"nodeName":"',
    '{"addresses":["10.42."],"conditions":{"ready":true,"serving":true,"terminating":false},"nodeName":"}]}]}',
  ].join(""),
);
/** zlib's defaults would allocate 256 kB for each message. */
const settings = { dictionary, windowBits: 13, memLevel: 5, chunkSize: 2048 };

function isPacked(payload: Uint8Array): boolean {
  return payload[0] === packedMark;
}

/** Returns the message as it is sent to a receiver that can unpack it. */
export function packPayload(kind: SentKind | DownKind, payload: Uint8Array): Uint8Array {
  return packedKinds.includes(kind) && payload.length <= unpackedBytesMax ? packOnce(payload) : payload;
}

/** Many boards get the same bytes. */
const packOnce = memoize((payload: Uint8Array): Uint8Array => {
  // Beside text that another user chooses, the compressed size would tell something of a Secret.
  if (Buffer.from(payload.buffer, payload.byteOffset, payload.length).includes('"kind":"Secret"')) return payload;
  return Buffer.concat([Uint8Array.of(packedMark), deflateRawSync(payload, settings)]);
});

/** Returns a damaged message as it is, so that its receiver treats it like any other that it cannot read. */
export function unpackPayload(kind: SentKind | DownKind, payload: Uint8Array): Uint8Array {
  if (!packedKinds.includes(kind) || !isPacked(payload)) return payload;
  try {
    return inflateRawSync(payload.subarray(1), { ...settings, maxOutputLength: unpackedBytesMax });
  } catch {
    return payload;
  }
}

/** The board's end of one connection after another. */
export class BoardPacking {
  #voterPacks = false;

  /** Call this whenever the connection or the voter changes. */
  reset(): void {
    this.#voterPacks = false;
  }

  pack(kind: SentKind, payload: Uint8Array): Uint8Array {
    return this.#voterPacks ? packPayload(kind, payload) : payload;
  }

  unpack(kind: DownKind, payload: Uint8Array): Uint8Array {
    const unpacked = unpackPayload(kind, payload);
    this.#voterPacks ||= unpacked !== payload;
    return unpacked;
  }
}
