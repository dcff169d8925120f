import type { Secret } from "#api/kinds/secret.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { isIngressService } from "./address/plan.ts";
import { ingressAddressController } from "./address/reconcile.ts";
import type { CertificateAuthority } from "./certificates/certificate-authority.ts";
import { ingressCertificatesController } from "./certificates/reconcile.ts";
import { ingressController } from "./status/reconcile.ts";
export function ingressLeader(
  context: LeaderContext,
  authority: CertificateAuthority,
  certificateFault: (secret: Secret, hosts: readonly string[]) => string | undefined,
): ControllerExtension {
  return {
    controllers: [
      ingressController(context, certificateFault, authority),
      ingressAddressController(context),
      ingressCertificatesController(context, authority, context.timeMs),
    ],
    hooks: { isProxyService: isIngressService },
  };
}
