// The image program: builds and pushes the image with docker.Image. Cluster stacks name its stack
// in build.fromStack.
import * as pulumi from '@pulumi/pulumi';
import { BinnacleImage } from '../components/binnacle-image.ts';

export default function publish(): Record<string, pulumi.Output<string>> {
  const config = new pulumi.Config();
  const { reference, digest, tag, commit } = new BinnacleImage('image', {
    builder: 'provider',
    registry: config.require('registry'),
    repository: config.require('repository'),
    platform: config.require('platform'),
    tagPrefix: config.get('tagPrefix') ?? '',
    base: config.get('base') ?? '',
  });
  return { image: reference, digest, tag, commit };
}
