/** The restricted level of the Pod Security Standards, which requires pods to drop unneeded privileges. */
import { allowedVolumes } from "./allowed-values.ts";
import {
  allContainers,
  buildViolation,
  type Check,
  type CheckedPod,
  containersText,
  formatMustNotSet,
  formatQuotedList,
  matchingContainerNames,
} from "./check.ts";

const escalation: Check = {
  id: "allowPrivilegeEscalation",
  since: 8,
  find(pod) {
    if (isForWindows(pod)) return undefined;
    const names = matchingContainerNames(
      pod,
      ({ securityContext }) => securityContext?.allowPrivilegeEscalation !== false,
    );
    const detail = `${containersText(names)} must set securityContext.allowPrivilegeEscalation=false`;
    return buildViolation("allowPrivilegeEscalation != false", [names.length > 0 ? detail : undefined]);
  },
};

const capabilities: Check = {
  id: "capabilities_restricted",
  since: 22,
  overrides: ["capabilities_baseline"],
  find(pod) {
    if (isForWindows(pod)) return undefined;
    const keeping = matchingContainerNames(
      pod,
      ({ securityContext }) => !securityContext?.capabilities?.drop?.includes("ALL"),
    );
    const added = (one: ReturnType<typeof allContainers>[number]) =>
      (one.securityContext?.capabilities?.add ?? []).filter((name) => name !== "NET_BIND_SERVICE");
    const adding = allContainers(pod).filter((container) => added(container).length > 0);
    const names = [...new Set(adding.flatMap(added))].sort();
    const found = [
      keeping.length > 0 ? `${containersText(keeping)} must set securityContext.capabilities.drop=["ALL"]` : undefined,
      adding.length > 0
        ? `${containersText(adding.map(({ name }) => name))} must not include ${formatQuotedList(names)} in securityContext.capabilities.add`
        : undefined,
    ].filter((detail) => detail !== undefined);
    return found.length === 0 ? undefined : { reason: "unrestricted capabilities", detail: found.join("; ") };
  },
};

const volumes: Check = {
  id: "restrictedVolumes",
  since: 0,
  overrides: ["hostPathVolumes"],
  find({ spec }) {
    const offenders = (spec.volumes ?? []).flatMap((volume) => {
      const [source = "emptyDir"] = Object.entries(volume)
        .filter(([key, value]) => key !== "name" && value !== undefined)
        .map(([key]) => key);
      return allowedVolumes.has(source) ? [] : [{ name: volume.name, source }];
    });
    if (offenders.length === 0) return undefined;
    const sources = [...new Set(offenders.map(({ source }) => source))].sort();
    const [word, uses] = offenders.length === 1 ? ["volume", "uses"] : ["volumes", "use"];
    const types = sources.length === 1 ? "type" : "types";
    const who = `${word} ${formatQuotedList(offenders.map(({ name }) => name))}`;
    return buildViolation("restricted volume types", [
      `${who} ${uses} restricted volume ${types} ${formatQuotedList(sources)}`,
    ]);
  },
};

const nonRoot: Check = {
  id: "runAsNonRoot",
  since: 0,
  find(pod) {
    const desired = pod.spec.securityContext.runAsNonRoot;
    const rebels = matchingContainerNames(pod, ({ securityContext }) => securityContext?.runAsNonRoot === false);
    const silent = matchingContainerNames(pod, ({ securityContext }) => securityContext?.runAsNonRoot === undefined);
    return buildViolation("runAsNonRoot != true", [
      desired === false && silent.length > 0 ? "pod must not set securityContext.runAsNonRoot=false" : undefined,
      formatMustNotSet(rebels, "securityContext.runAsNonRoot=false"),
      desired === undefined && silent.length > 0
        ? `pod or ${containersText(silent)} must set securityContext.runAsNonRoot=true`
        : undefined,
    ]);
  },
};

const notRoot: Check = {
  id: "runAsUser",
  since: 23,
  find(pod) {
    const names = matchingContainerNames(pod, ({ securityContext }) => securityContext?.runAsUser === 0);
    const ofPod = pod.spec.securityContext.runAsUser === 0;
    return buildViolation("runAsUser=0", [
      ofPod ? "pod must not set runAsUser=0" : undefined,
      formatMustNotSet(names, "runAsUser=0"),
    ]);
  },
};

const seccomp: Check = {
  id: "seccompProfile_restricted",
  since: 19,
  overrides: ["seccompProfile_baseline"],
  find(pod) {
    if (isForWindows(pod)) return undefined;
    const isOpen = (type: string | undefined) => type === "Unconfined";
    const type = pod.spec.securityContext.seccompProfile?.type;
    const rebels = matchingContainerNames(pod, ({ securityContext }) => isOpen(securityContext?.seccompProfile?.type));
    const silent = matchingContainerNames(
      pod,
      ({ securityContext }) => securityContext?.seccompProfile?.type === undefined,
    );
    const what = "securityContext.seccompProfile.type to";
    return buildViolation("seccompProfile", [
      isOpen(type) ? `pod must not set ${what} "Unconfined"` : undefined,
      formatMustNotSet(rebels, `${what} "Unconfined"`),
      type === undefined && silent.length > 0
        ? `pod or ${containersText(silent)} must set ${what} "RuntimeDefault" or "Localhost"`
        : undefined,
    ]);
  },
};

function isForWindows({ spec }: CheckedPod): boolean {
  return spec.os?.name === "windows";
}

/** The restricted checks, in the order in which violations are reported, after the baseline checks. */
export const restrictedChecks: readonly Check[] = [escalation, capabilities, volumes, nonRoot, notRoot, seccomp];
