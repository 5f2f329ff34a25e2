// Prints the commands that publish and verify a release.
import { relative } from 'node:path';
import { shellWord } from '../../node/src/foundation/base/index.ts';
import { BITNAMI_IMAGE_NAME, ETCD_IMAGE_NAME, etcdImageTag } from '../etcd/name.ts';
import { PROJECT } from '../paths.ts';

export interface Released {
  readonly directory: string;
  readonly version: string;
  readonly registry: string;
  readonly isSigned: boolean;
  readonly hasDropIn: boolean;
  readonly hasBitnami: boolean;
  /** The working tree had uncommitted changes. */
  readonly isChanged: boolean;
  readonly npmArchives: readonly string[];
}

export function nextSteps(released: Released): string {
  const { directory, version, registry, isSigned, isChanged, hasDropIn, npmArchives } = released;
  const at = shellWord(relative(process.cwd(), directory) || '.');
  const image = `${registry}/binnacle:${version}`;
  const chart = `${registry}/charts/binnacle:${version}`;
  const dropInTag = etcdImageTag(version);
  const dropIn = `${registry}/${ETCD_IMAGE_NAME}:${dropInTag}`;
  const { hasBitnami } = released;
  const bitnami = `${registry}/${BITNAMI_IMAGE_NAME}:${dropInTag}`;
  const copy = (layout: string, target: string, tag = version): string =>
    isSigned
      ? `cosign load --dir ${at}/${layout} ${target}`
      : `skopeo copy --all oci:${at}/${layout}:${tag} docker://${target}`;
  const key = `--key ${at}/release.pub --insecure-ignore-tlog=true`;
  const lines = [
    `Release ${version} is in ${at}. Nothing was published. To publish it:`,
    ...npmArchives.map((name) => `  npm publish ${at}/npm/${name}`),
    `  ${copy('image', image)}`,
    ...(hasDropIn ? [`  ${copy('etcd-image', dropIn, dropInTag)}`] : []),
    ...(hasBitnami ? [`  ${copy('bitnami-image', bitnami, dropInTag)}`] : []),
    `  ${copy('chart/oci', chart)}`,
    ...(isSigned ? ['To verify it:', `  cosign verify ${key} ${image}`] : []),
    ...(isSigned && hasDropIn ? [`  cosign verify ${key} ${dropIn}`] : []),
    ...(isSigned && hasBitnami ? [`  cosign verify ${key} ${bitnami}`] : []),
    ...(isSigned ? [`  cosign verify ${key} --local-image ${at}/image`] : []),
    ...(isSigned
      ? [`  cosign verify-blob ${key} --signature ${at}/SHA256SUMS.sig ${at}/SHA256SUMS`]
      : []),
    `  (cd ${at} && shasum -a 256 -c SHA256SUMS)`,
    ...(isSigned ? [] : ['The release is not signed. To sign it, add --key FILE.']),
    ...(hasDropIn ? [] : ['The release has no drop-in image. To include it, add --etcd-image.']),
    ...(hasBitnami
      ? []
      : ["The release has no successor to Bitnami's image. To include it, add --bitnami-image."]),
    ...(isChanged
      ? [`Do not publish this build: it includes uncommitted changes in ${PROJECT}.`]
      : []),
  ];
  return `${lines.join('\n')}\n`;
}
