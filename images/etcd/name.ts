// The name of the drop-in image. kubeadm only accepts REPOSITORY/etcd:TAG, and reads the tag as a
// semantic version of etcd: it selects etcd's flags by it, and skips an upgrade to a lower one.
import { BINNACLE_VERSION, ETCD_VERSION } from '../../node/src/store/server-flags/version.ts';

export const ETCD_IMAGE_NAME = 'binnacle/etcd';
/** The variant that succeeds Bitnami's image. It has the same tags. */
export const BITNAMI_IMAGE_NAME = 'binnacle/etcd-bitnami';

/**
 * Binnacle's version is in the pre-release part, whose numbers are compared one by one. Build
 * metadata (`_`) would not be compared, and `kubeadm init` cannot parse it.
 */
export const etcdImageTag = (version = BINNACLE_VERSION): string =>
  `${ETCD_VERSION}-binnacle.${version}`;

const NUMBER = '(0|[1-9]\\d*)';
const IDENTIFIER = `(${NUMBER}|\\d*[A-Za-z-][\\dA-Za-z-]*)`;
const FOR_KUBEADM = new RegExp(
  `/etcd:v?${NUMBER}\\.${NUMBER}\\.${NUMBER}(-${IDENTIFIER}(\\.${IDENTIFIER})*)?$`,
);

export const worksWithKubeadm = (image: string): boolean => FOR_KUBEADM.test(image);
