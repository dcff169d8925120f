/** Whether a variable looks like a credential. Those go into a Secret, because more people may read the workload. */
export function isCredential(name: string, value: string): boolean {
  if (name.endsWith("_FILE")) return false;
  return /PASS|PWD|SECRET|TOKEN|KEY|CREDENTIAL|SALT/i.test(name) || /:\/\/[^/\s:]*:[^/\s@]+@/.test(value);
}
