using System.IO.Compression;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model.Figures;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Node.Figures;

/// <summary>To another node: what do you know of this? Answered with <see cref="AnswerPart"/>s.</summary>
internal sealed record AskNode(NodeQuestion Question);

/// <summary>A part of an answer, which may be larger than a message.</summary>
/// <param name="Index">From 0; parts come in their order.</param>
internal sealed record AnswerPart(int Index, int Count, byte[] Bytes);

/// <summary>The wire form of what nodes ask each other for their consoles: JSON, answers compressed with Brotli.</summary>
public sealed class FiguresSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>What the actor system of a clustered node has to know of these messages.</summary>
    public const string Hocon = """
        akka.actor {
          serializers.actorbroker-figures = "ActorBroker.Node.Figures.FiguresSerializer, ActorBroker.Node"
          serialization-identifiers."ActorBroker.Node.Figures.FiguresSerializer, ActorBroker.Node" = 4522
          serialization-bindings {
            "ActorBroker.Node.Figures.AskNode, ActorBroker.Node" = actorbroker-figures
            "ActorBroker.Node.Figures.AnswerPart, ActorBroker.Node" = actorbroker-figures
          }
        }
        """;

    /// <summary>Messages stay below 128 KiB.</summary>
    internal const int PartBytes = 100 * 1024;

    /// <summary>An answer with more is given up; a hundred thousand topics take a tenth.</summary>
    private const int MostAnswerBytes = 64 * 1024 * 1024;

    private const string Question = "Q";
    private const string Part = "P";

    private const int PartHeaderBytes = 8;

    public override int Identifier => SerializerNumbers.Of<FiguresSerializer>(() => base.Identifier);

    public override string Manifest(object o) => o is AskNode ? Question : Part;

    public override byte[] ToBinary(object obj) => obj switch
    {
        AskNode(var question) => JsonSerializer.SerializeToUtf8Bytes(question, FiguresJson.Default.NodeQuestion),
        AnswerPart part => [.. BitConverter.GetBytes(part.Index), .. BitConverter.GetBytes(part.Count), .. part.Bytes],
        _ => throw new SerializationException($"{obj.GetType()} is not a supported node query message"),
    };

    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                Question => new AskNode(JsonSerializer.Deserialize(bytes, FiguresJson.Default.NodeQuestion) ?? new NodeQuestion()),
                Part when bytes.Length >= PartHeaderBytes => new AnswerPart(BitConverter.ToInt32(bytes), BitConverter.ToInt32(bytes, 4), bytes[PartHeaderBytes..]),
                _ => throw new SerializationException("unknown type of node query message"),
            };
        }
        catch (JsonException e)
        {
            throw new SerializationException($"failed to parse a query from another node: {e.Message}", e);
        }
    }

    /// <summary>Cuts an answer into messages.</summary>
    internal static IReadOnlyList<AnswerPart> Split(NodeAnswer answer)
    {
        using var packed = new MemoryStream();
        using (var brotli = new BrotliStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            JsonSerializer.Serialize(brotli, answer, FiguresJson.Default.NodeAnswer);
        }

        var parts = packed.ToArray().Chunk(PartBytes).ToArray();
        return [.. parts.Select((part, index) => new AnswerPart(index, parts.Length, part))];
    }

    /// <exception cref="JsonException">The parts are no answer.</exception>
    /// <exception cref="InvalidDataException">They are not compressed, or too much.</exception>
    internal static NodeAnswer Join(IEnumerable<byte[]> parts)
    {
        using var plain = new MemoryStream();
        using var brotli = new BrotliStream(new MemoryStream([.. parts.SelectMany(static part => part)]), CompressionMode.Decompress);
        var buffer = new byte[PartBytes];
        while (brotli.Read(buffer) is > 0 and var read)
        {
            plain.Write(buffer, 0, read);
            if (plain.Length > MostAnswerBytes)
            {
                throw new InvalidDataException("the node's response is too large");
            }
        }

        return JsonSerializer.Deserialize(plain.GetBuffer().AsSpan(0, (int)plain.Length), FiguresJson.Default.NodeAnswer)
            ?? throw new InvalidDataException("the node's response is empty");
    }
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NodeQuestion))]
[JsonSerializable(typeof(NodeAnswer))]
internal sealed partial class FiguresJson : JsonSerializerContext;
