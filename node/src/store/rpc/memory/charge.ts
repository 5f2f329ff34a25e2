// The request memory of one owner, such as a call. It knows its own size, so `release` cannot return
// too much or too little, and may be called again.

interface ChargedAccount {
  tryAddRequest(bytes: number): boolean;
  releaseRequest(bytes: number): void;
  tryKeepStream(bytes: number): boolean;
  endStream(bytes: number): void;
}

export class Charge {
  private readonly account: ChargedAccount;
  private bytes = 0;
  /** The part that is charged as an open stream. */
  private keptBytes = 0;

  constructor(account: ChargedAccount) {
    this.account = account;
  }

  /** Shrinking always succeeds. */
  tryResize(bytes: number): boolean {
    if (bytes <= this.bytes) this.account.releaseRequest(this.bytes - bytes);
    else if (!this.account.tryAddRequest(bytes - this.bytes)) return false;
    this.bytes = bytes;
    return true;
  }

  tryAdd(bytes: number): boolean {
    return this.tryResize(this.bytes + bytes);
  }

  shrink(bytes: number): void {
    this.tryResize(Math.max(this.keptBytes, this.bytes - bytes));
  }

  /** Counts part of the charge as an open stream, if the account allows it. */
  keep(bytes = this.bytes): void {
    this.endKeeping();
    if (this.account.tryKeepStream(bytes)) this.keptBytes = bytes;
  }

  endKeeping(): void {
    if (this.keptBytes > 0) this.account.endStream(this.keptBytes);
    this.keptBytes = 0;
  }

  release(): void {
    this.endKeeping();
    this.tryResize(0);
  }
}
