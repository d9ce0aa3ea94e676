namespace ActorBroker.Client;

/// <summary>The producer or consumer for which a <see cref="ClusterClient"/> loads metadata.</summary>
internal interface IMetadataListener
{
    /// <summary>Gets the topics that stay in the metadata regardless of <see cref="ClientOptions.MetadataMaxIdleMs"/>.</summary>
    IEnumerable<string> RequiredTopics { get; }

    /// <summary>Called after each refresh.</summary>
    void OnRefreshed(ClusterSnapshot snapshot);

    /// <summary>Called when a background refresh fails.</summary>
    void OnRefreshFailed(KafkaException error);
}
