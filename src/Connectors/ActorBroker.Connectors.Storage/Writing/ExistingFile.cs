namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>What a store has at the path of a new file.</summary>
internal enum ExistingFile
{
    None,
    Identical,
    Different,
}
