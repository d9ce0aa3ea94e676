using ActorBroker.Protocol;
using Request = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateRequest;
using Response = ActorBroker.Protocol.Messages.StreamsGroupDescribeResponse;

namespace ActorBroker.Server.Streams;

/// <summary>Validates and encodes topology descriptions. The stored form is the body of an update request with empty ids.</summary>
internal static class TopologyDescriptions
{
    private const short StoredVersion = 0;

    private const sbyte Source = 1;
    private const sbyte Processor = 2;
    private const sbyte Sink = 3;

    private const sbyte NotStored = 1;
    private const sbyte Unreadable = 2;
    private const sbyte Available = 3;

    /// <summary>Returns why the request is invalid, or null if it is valid.</summary>
    public static string? Validate(Request request)
    {
        var description = request.TopologyDescription;
        var unknown = description.Subtopologies.SelectMany(static part => part.Nodes)
            .FirstOrDefault(static node => node.NodeType is not (Source or Processor or Sink));
        return request.MemberId.Length == 0 ? "MemberId can't be empty."
            : request.GroupId.Length == 0 ? "GroupId can't be empty."
            : unknown is not null ? $"Unknown topology node type {unknown.NodeType}. Use 1 (source), 2 (processor) or 3 (sink)."
            : description.GlobalStores.Exists(static store => store is not { Source.NodeType: Source, Processor.NodeType: Processor })
                ? "A global store must consist of a source and a processor."
            : null;
    }

    public static byte[] Encode(Request.TopologyDescriptionData description)
    {
        using var writer = new ProtocolWriter();
        new Request { TopologyDescription = description }.Write(writer, StoredVersion);
        return writer.ToArray();
    }

    /// <summary>Returns the status and the description for a StreamsGroupDescribe response.</summary>
    public static (sbyte Status, Response.TopologyDescriptionData? Description) Decode(byte[]? stored)
    {
        if (stored is null)
        {
            return (NotStored, null);
        }

        try
        {
            var reader = new ProtocolReader(stored);
            var request = new Request();
            request.Read(ref reader, StoredVersion);
            return (Available, ToResult(request.TopologyDescription));
        }
        catch (ProtocolException)
        {
            return (Unreadable, null);
        }
    }

    private static Response.TopologyDescriptionData ToResult(Request.TopologyDescriptionData description) => new()
    {
        Subtopologies = description.Subtopologies.ConvertAll(static part =>
            new Response.TopologyDescriptionSubtopology { SubtopologyId = part.SubtopologyId, Nodes = part.Nodes.ConvertAll(ToResult) }),
        GlobalStores = description.GlobalStores.ConvertAll(static store =>
            new Response.TopologyDescriptionGlobalStore { Source = ToResult(store.Source), Processor = ToResult(store.Processor) }),
    };

    private static Response.TopologyDescriptionNode ToResult(Request.TopologyDescriptionNode node) => new()
    {
        Name = node.Name,
        NodeType = node.NodeType,
        SourceTopics = node.NodeType == Source ? [.. node.SourceTopics.Distinct()] : [],
        Stores = node.NodeType == Processor ? [.. node.Stores.Distinct()] : [],
        SinkTopic = node.NodeType == Sink ? node.SinkTopic : null,
        Successors = [.. node.Successors.Distinct()],
    };
}
