/** Manifests that run the sample image. Their pods have the label `app`, and one container, `main`. */
import { sampleImageName } from "#scripts/sample-image.ts";

interface Changes {
  readonly board?: string;
  readonly replicas?: number;
  readonly container?: object;
  readonly pod?: object;
  /** Of the workload, not of its pods. */
  readonly annotations?: Readonly<Record<string, string>>;
}

export function sampleWorkload(kind: "Deployment" | "DaemonSet", app: string, changes: Changes = {}): object {
  const { board, replicas, container, pod, annotations } = changes;
  const spec = {
    terminationGracePeriodSeconds: 1,
    nodeSelector: board && { "kubernetes.io/hostname": board },
    containers: [{ name: "main", image: sampleImageName, ...container }],
    ...pod,
  };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name: app, annotations },
    spec: { replicas, selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } },
  };
}

/** The sample's web server at port 80. */
export function sampleService(app: string): object {
  const spec = { selector: { app }, ports: [{ port: 80, targetPort: 8080 }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name: app }, spec };
}
