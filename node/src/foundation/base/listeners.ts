// A list of listeners for one kind of notification.

/**
 * Listeners are called synchronously, in the order in which they were added, and must not depend on
 * that order. There are three fixed parameters because rest parameters would allocate an array.
 */
export class Listeners<A = void, B = void, C = void> {
  private readonly listeners: ((a: A, b: B, c: C) => void)[] = [];

  add(listener: (a: A, b: B, c: C) => void): void {
    this.listeners.push(listener);
  }

  emit(a: A, b: B, c: C): void {
    const { listeners } = this;
    for (let i = 0; i < listeners.length; i++) listeners[i]!(a, b, c);
  }
}
