// Takes over an installation of Bitnami's etcd chart.
export { takeoverCommand } from './command.ts';
