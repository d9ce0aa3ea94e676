namespace ActorBroker.Client;

/// <summary>A producer's records from <paramref name="FirstOffset"/> up to the partition's switch offset.</summary>
internal sealed record MirrorTransaction(string Topic, int Partition, long ProducerId, long FirstOffset);
