/** Whether a pod's status in `kubectl get pods`, such as CrashLoopBackOff or ErrImagePull, tells of a failure. */
export function isFailureStatus(status: string): boolean {
  return /error|errimage|backoff|invalid|evicted|oom/i.test(status);
}
