namespace ActorBroker.Backup;

/// <summary>A backup or restore cannot continue. The message tells the user why, and what to do.</summary>
internal sealed class BackupException(string message) : Exception(message);
