namespace ActorBroker.Backup;

/// <summary>A backup or restore cannot continue. The message tells the user why, and what to do.</summary>
internal sealed class BackupException(string message) : Exception(message)
{
    /// <summary>Gets the id of the encryption key whose absence is the cause; null for another cause.</summary>
    public string? MissingKey { get; init; }
}
