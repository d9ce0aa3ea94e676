namespace ActorBroker.Backup.Restoring;

/// <summary>What a restore wrote, or would write in a dry run, and what it left out.</summary>
internal sealed class RestoreReport(ITransferProgress progress)
{
    public bool OffsetsPreserved { get; set; }

    public List<TopicRestore> Topics { get; } = [];

    public int Groups { get; set; }

    public int Users { get; set; }

    public int Acls { get; set; }

    public int Quotas { get; set; }

    /// <summary>Gets or sets the number of groups, subscriptions and broker defaults whose settings are restored.</summary>
    public int Settings { get; set; }

    public List<string> Links { get; } = [];

    /// <summary>Gets the connectors and queries that come back stopped, each as its kind and name.</summary>
    public List<string> Stopped { get; } = [];

    /// <summary>Gets a sentence for each part of the source cluster that does not come back.</summary>
    public List<string> NotRestored { get; } = [];

    public void Warn(string warning) => progress.Warn(warning);

    public void Omit(string omission)
    {
        NotRestored.Add(omission);
        progress.Warn(omission);
    }
}
