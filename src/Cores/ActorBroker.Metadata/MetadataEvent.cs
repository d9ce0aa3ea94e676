namespace ActorBroker.Metadata;

/// <summary>
/// Something that became true of the cluster. Events are journalled by the controller before anybody acts on them.
/// <para>A kind of event is declared in one place, for example <c>FeatureEvents.cs</c>: the event, the part of <see cref="ClusterImage"/> that it changes, how it changes it, and how
/// that part is told to whoever has missed events. <see cref="MetadataEventKinds"/> lists these declarations. The kind's bytes are a line of <c>MetadataRecordCodec</c>.</para>
/// </summary>
public abstract record MetadataEvent
{
    /// <summary>The <see cref="MetadataLevel"/> from which on it may be written: nodes that know no such level cannot read all that it says.</summary>
    internal virtual short NeededLevel => MetadataLevel.First;
}
