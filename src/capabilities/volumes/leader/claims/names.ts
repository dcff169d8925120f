/** Finalizers, labels and annotations of volumes and claims. */
/** Finalizer that stays until other boards have removed their copies of the volume. */
export const copiesFinalizer = "bramble.io/volume-copies";
/** Finalizer that stays while pods use the claim. */
export const claimProtectionFinalizer = "kubernetes.io/pvc-protection";
/** Finalizer of volumes that people created. It stays while a claim is bound to the volume. */
export const volumeProtectionFinalizer = "kubernetes.io/pv-protection";
export const bindCompletedAnnotation = "pv.kubernetes.io/bind-completed";
export const boundByControllerAnnotation = "pv.kubernetes.io/bound-by-controller";
export const defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class";
