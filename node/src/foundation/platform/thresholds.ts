// Some code runs only above a size, such as the index checkpoint and merged segments. Tests of real
// processes set BINNACLE_TEST_THRESHOLD_DIVISOR to reach it with little data.

const DIVISOR = Number(process.env['BINNACLE_TEST_THRESHOLD_DIVISOR']) || 1;

export const threshold = (bytes: number): number => Math.ceil(bytes / DIVISOR);
