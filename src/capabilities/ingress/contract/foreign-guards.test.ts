import { expect, it } from "vitest";
import { serviceRestrictionKeys } from "./foreign-guards.ts";
import { affectsSettings, readIngressSettings } from "./ingress-settings.ts";

/** Lines of `key` or `key=value`. */
const annotations = (text: string) =>
  text
    .trim()
    .split(/\s+/)
    .map((line) => [line.split("=")[0] ?? "", line.split("=")[1] ?? "x"] as const);

it.each(
  annotations(`
    traefik.ingress.kubernetes.io/router.middlewares traefik.ingress.kubernetes.io/router.tls.options
    traefik.ingress.kubernetes.io/router.entrypoints=web,vpn traefik.frontend.auth.basic
    Traefik.Ingress.Kubernetes.io/Router.MiddleWares NGINX.ingress.kubernetes.io/WHITELIST-SOURCE-RANGE
    ingress.kubernetes.io/auth-type ingress.kubernetes.io/whitelist-source-range=
    nginx.ingress.kubernetes.io/auth-signin nginx.ingress.kubernetes.io/configuration-snippet
    nginx.ingress.kubernetes.io/enable-modsecurity=true nginx.ingress.kubernetes.io/auth-tls-match-cn
    nginx.ingress.kubernetes.io/permanent-redirect nginx.ingress.kubernetes.io/satisfy
    ingress.bramble.io/alowlist-source-range ingress.bramble.io/basicAuth
    nginx.org/basic-auth-secret nginx.org/location-snippets nginx.org/policies nginx.com/jwt-key
    haproxy-ingress.github.io/oauth haproxy-ingress.github.io/config-backend haproxy.org/allow-list haproxy.org/client-ca
    haproxy.router.openshift.io/ip_whitelist konghq.com/plugins konghq.com/methods konghq.com/headers.x-key
    projectcontour.io/auth-policy k8s.apisix.apache.org/plugin-config-name k8s.apisix.apache.org/http-block-methods
    ingress.pomerium.io/policy ingress.pomerium.io/allowed_domains ingress.pomerium.io/allow_any_authenticated_user=true
    alb.ingress.kubernetes.io/auth-type=oidc alb.ingress.kubernetes.io/inbound-cidrs alb.ingress.kubernetes.io/scheme=internal
    alb.ingress.kubernetes.io/mutual-authentication appgw.ingress.kubernetes.io/waf-policy-for-path
    zalando.org/skipper-filter security.istio.io/anything new.ingress.example.org/anything
    example.org/forwardAuth example.org/ipAllowList auth.example.org/enabled=true auth-url
  `),
)("%s=%s closes a site", (key, value) => {
  expect(readIngressSettings({ annotations: { [key]: value } }).unprotected).toEqual([key]);
  expect(affectsSettings(key, value)).toBe(true);
});

it.each(
  annotations(`
    cert-manager.io/cluster-issuer acme.cert-manager.io/http01-ingress-class kubernetes.io/tls-acme kubernetes.io/ingress.class
    external-dns.alpha.kubernetes.io/access gethomepage.dev/widget.password meta.helm.sh/release-name checksum/auth
    argocd.argoproj.io/sync-options kubectl.kubernetes.io/last-applied-configuration example.org/author description
    example.org/backup-policy field.cattle.io/publicEndpoints
    traefik.ingress.kubernetes.io/router.entrypoints=web,websecure traefik.ingress.kubernetes.io/router.tls=true
    traefik.ingress.kubernetes.io/router.tls.certresolver traefik.ingress.kubernetes.io/router.priority
    traefik.ingress.kubernetes.io/router.middlewares= ingress.kubernetes.io/ssl-redirect
    nginx.ingress.kubernetes.io/enable-global-auth=false nginx.ingress.kubernetes.io/cors-allow-origin
    nginx.ingress.kubernetes.io/app-root nginx.ingress.kubernetes.io/enable-access-log nginx.ingress.kubernetes.io/limit-rps
    nginx.org/websocket-services nginx.org/client-max-body-size haproxy.org/timeout-server konghq.com/strip-path
    projectcontour.io/response-timeout alb.ingress.kubernetes.io/scheme=internet-facing ingress.bramble.io/afinity
  `),
)("%s=%s leaves it open", (key, value) => {
  expect(readIngressSettings({ annotations: { [key]: value } }).unprotected).toEqual([]);
});

it.each(
  annotations("traefik.ingress.kubernetes.io/router.entrypoints=websecure kubernetes.io/ingress.allow-http=false"),
)("%s=%s keeps it to HTTPS", (key, value) => {
  expect(readIngressSettings({ annotations: { [key]: value } })).toMatchObject({
    settings: { redirect: "always" },
    unprotected: [],
  });
  expect(affectsSettings(key, value)).toBe(true);
});

it("of a Service's annotations, only those for a proxy count", () => {
  const guards = ["haproxy.org/auth-type", "konghq.com/plugins", "traefik.ingress.kubernetes.io/service.middlewares"];
  const others = annotations(`
    traefik.ingress.kubernetes.io/service.serversscheme metallb.universe.tf/allow-shared-ip networking.istio.io/exportTo
    service.beta.kubernetes.io/load-balancer-source-ranges prometheus.io/scrape
  `);
  expect(serviceRestrictionKeys(Object.fromEntries([...others, ...guards.map((key) => [key, "x"])]))).toEqual(guards);
});
