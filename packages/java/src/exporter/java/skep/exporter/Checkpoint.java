package skep.exporter;

/** The record up to which the cluster may drop its log, and the exporter's metadata or null. */
record Checkpoint(long position, long timestamp, byte[] metadata) {
  /** Starts after the position that the cluster has stored. */
  static final Checkpoint NONE = new Checkpoint(0, 0, null);
}
