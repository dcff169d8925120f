/** The features that machines declare by name, and that gates ask for (docs/design/releases-side-by-side.md). */
import type { Node } from "./kinds/node.ts";
import { compareVersions, versionOfKubelet } from "./release-version.ts";

/**
 * The first release with each feature, for messages and for machines that declare none. A new feature gets the number of
 * the coming release. Never rename or remove one: other releases ask for it.
 */
export const firstReleases = {
  AlertsAndExports: "0.5.0",
  Devices: "0.5.0",
  Kubernetes134Templates: "0.5.0",
  LoadedImages: "0.5.0",
  ManifestSources: "0.5.0",
  OptionalServiceLinks: "0.5.0",
  RestartsOnChange: "0.5.0",
  SafeRollouts: "0.5.0",
  Variants: "0.5.0",
  BackupSchedules: "0.6.0",
  ClaimCopies: "0.6.0",
  Upgrades: "0.6.0",
  ChatAlerts: "0.7.0",
  ComposeContainerWaits: "0.7.0",
  ComposeForeignNetworks: "0.7.0",
  ComposeImageVolumes: "0.7.0",
  ComposeRenamedServices: "0.7.0",
  GroupBackups: "0.7.0",
  ImageUpdates: "0.7.0",
  MqttBridges: "0.7.0",
  PathBackups: "0.7.0",
  Rekey: "0.7.0",
  RestoresIntoOtherClaims: "0.7.0",
  SourceExcludes: "0.7.0",
  SourceSecrets: "0.7.0",
  SourceSyncRequests: "0.7.0",
  Standbys: "0.7.0",
  Trash: "0.7.0",
  VerifiedCopies: "0.7.0",
  KeptUpdateData: "0.8.0",
  History: "0.8.0",
  LeaderDrains: "0.8.0",
  Positions: "0.8.0",
  BacklogRestores: "0.8.0",
  BridgeMessageSizes: "0.8.0",
  BridgeStateTopics: "0.8.0",
  SourceVariables: "0.8.0",
  VolumeFiles: "0.8.0",
  PolicyPace: "0.9.0",
  BoardPins: "0.9.0",
  QuietTunnels: "0.9.0",
  StopQuestions: "0.9.0",
  ClaimOperations: "0.9.0",
  ComposeHostnameTemplates: "0.9.0",
  ComposeRequiredPaths: "0.9.0",
  KeptApplicationData: "0.9.0",
  NamedAnswers: "0.9.0",
  ClearedExports: "0.9.0",
  LayerDifferences: "0.9.0",
  BoardJobs: "0.9.0",
  BoardSettings: "0.9.0",
  PerBoardClaims: "0.10.0",
} as const;

export type FeatureName = keyof typeof firstReleases;

/** The features of this program, sorted as Kubernetes requires. */
export const ownFeatures: readonly string[] = Object.keys(firstReleases).sort();

/** The program of a board or a voter-only machine, as that has reported it. */
export interface ReportedProgram {
  readonly version?: string | undefined;
  /** Absent if the machine, or the voter that last wrote its Node, is too old for names. */
  readonly features?: readonly string[] | undefined;
}

export function programOf({ status }: Node): ReportedProgram {
  return { version: versionOfKubelet(status.nodeInfo.kubeletVersion), features: status.declaredFeatures };
}

/** False while the machine has reported neither features nor a version. */
export function programLacks({ version, features }: ReportedProgram, feature: FeatureName): boolean {
  if (features !== undefined) return !features.includes(feature);
  return version !== undefined && compareVersions(version, firstReleases[feature]) < 0;
}

export function lacksFeature(node: Node, feature: FeatureName): boolean {
  return programLacks(programOf(node), feature);
}

/** Unlike `!lacksFeature`, false for a board that has declared nothing. Ask this before waiting for its answer. */
export function declaresFeature({ status }: Node, feature: FeatureName): boolean {
  return status.declaredFeatures?.includes(feature) === true;
}
