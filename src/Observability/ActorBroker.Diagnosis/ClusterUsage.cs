namespace ActorBroker.Diagnosis;

/// <summary>The rankings of <c>top</c> and the console, heaviest first. Rates are per second, over the last 10 to 20 seconds.</summary>
/// <param name="Omissions">A sentence for each reason why rows may be missing.</param>
internal sealed record ClusterUsage(
    IReadOnlyList<ClientUsage> Producers, IReadOnlyList<ClientUsage> Consumers, IReadOnlyList<TopicRates> Topics,
    IReadOnlyList<KeyUsage> Keys, IReadOnlyList<TopicStorage> Storage, IReadOnlyList<DiskUsage> Disks, IReadOnlyList<string> Omissions);

/// <summary>The traffic of the connections that share a client id, a principal and an address.</summary>
/// <param name="RecordRate">Null for a consumer: brokers do not parse the batches that they serve.</param>
/// <param name="Topics">Heaviest first.</param>
internal sealed record ClientUsage(
    string ClientId, string Principal, string Address, double ByteRate, double? RecordRate, IReadOnlyList<string> Topics);

internal sealed record TopicRates(string Topic, double BytesIn, double BytesOut, double RecordsIn);

/// <param name="Key">The key as text, or in hexadecimal after <c>0x</c>. An ellipsis ends a truncated key.</param>
/// <param name="Share">The key's part of its partition's sampled records, from 0 to 1.</param>
internal sealed record KeyUsage(string Topic, int Partition, string Key, double Share, double RecordRate);

/// <param name="SizeBytes">The size of all replicas on the brokers' disks.</param>
/// <param name="Share">Its part of the size of all topics, from 0 to 1.</param>
internal sealed record TopicStorage(string Topic, long SizeBytes, int Replicas, double Share);

/// <param name="LogBytes">The size of the directory's replicas. Other files can fill the same volume.</param>
/// <param name="TotalBytes">The size of the volume; null if unknown, as is <paramref name="FreeBytes"/>.</param>
internal sealed record DiskUsage(int Broker, string Path, long LogBytes, long? TotalBytes, long? FreeBytes, string? LargestTopic);
