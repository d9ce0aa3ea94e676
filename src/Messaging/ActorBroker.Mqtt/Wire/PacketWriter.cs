using System.Buffers;
using System.Text;

namespace ActorBroker.Mqtt.Wire;

/// <summary>What a successful CONNACK announces in version 5.</summary>
/// <param name="SessionExpiry">Null if the client's value applies, as with the next two.</param>
internal sealed record ServerTerms(
    int ReceiveMaximum, int MaxPacketBytes, int MaxTopicAliases, uint? SessionExpiry, int? KeepAliveSeconds, string? AssignedClientId);

/// <summary>The fields of a PUBLISH packet that differ between subscribers.</summary>
internal readonly record struct PublishHeader(byte Qos, bool Retain, bool IsDuplicate, ushort PacketId, int[]? SubscriptionIds);

/// <summary>An output that can send bytes without copying them, so that all subscribers share a large payload.</summary>
internal interface ISharingOutput
{
    /// <param name="bytes">They must never change.</param>
    void Share(ReadOnlyMemory<byte> bytes);
}

/// <summary>Encodes the server's packets for one connection, in its version and within its limits.</summary>
internal sealed class PacketWriter(IBufferWriter<byte> output)
{
    private const int MaxReasonLength = 300;
    private const int MaxAliasedBytes = 1024;
    private const int MinSharedBytes = 16 << 10;

    private Dictionary<string, int>? aliases;
    private long maxPacketBytes = long.MaxValue;
    private int maxAliases;
    private (int Packets, int Bytes) written;
    private bool wantsProblems = true;

    public bool IsVersion5 { get; set; }

    /// <summary>Gets the size of the largest body so far.</summary>
    public int LargestBytes { get; private set; }

    /// <summary>Returns what has been written since the last call.</summary>
    public (int Packets, int Bytes) TakeWritten()
    {
        var taken = written;
        written = default;
        return taken;
    }

    /// <summary>Adopts the limits in the client's CONNECT packet.</summary>
    public void Adopt(PacketProperties client, int maxTopicAliases)
    {
        maxPacketBytes = client.Find(PropertyId.MaximumPacketSize) ?? long.MaxValue;
        maxAliases = (int)Math.Min(client.Find(PropertyId.TopicAliasMaximum) ?? 0, maxTopicAliases);
        wantsProblems = client.Find(PropertyId.RequestProblemInformation) != 0;
    }

    public void Accept(bool isSessionPresent, ServerTerms terms)
    {
        var properties = new PacketBuffer(stackalloc byte[120]);
        properties.WriteId(PropertyId.ReceiveMaximum);
        properties.WriteUInt16(terms.ReceiveMaximum);
        properties.WriteId(PropertyId.MaximumPacketSize);
        properties.WriteUInt32((uint)terms.MaxPacketBytes);
        properties.WriteId(PropertyId.TopicAliasMaximum);
        properties.WriteUInt16(terms.MaxTopicAliases);
        if (terms.SessionExpiry is { } expiry)
        {
            properties.WriteId(PropertyId.SessionExpiry);
            properties.WriteUInt32(expiry);
        }

        if (terms.KeepAliveSeconds is { } keepAlive)
        {
            properties.WriteId(PropertyId.ServerKeepAlive);
            properties.WriteUInt16(keepAlive);
        }

        if (terms.AssignedClientId is { } clientId)
        {
            properties.WriteId(PropertyId.AssignedClientId);
            properties.WriteBinary(Encoding.UTF8.GetBytes(clientId));
        }

        if (IsVersion5 && 5 + properties.Length > maxPacketBytes)
        {
            throw new MqttException(ReasonCode.ImplementationSpecificError, "the client's Maximum Packet Size is too small for CONNACK");
        }

        Write(PacketType.ConnAck, [isSessionPresent ? (byte)1 : (byte)0, 0], properties.Written, []);
    }

    /// <summary>Rejects a CONNECT packet. In version 3.1.1, a malformed one gets no response.</summary>
    public void Refuse(ReasonCode code, string reason)
    {
        var isOfDisconnect = code is ReasonCode.ServerShuttingDown or ReasonCode.SessionTakenOver or ReasonCode.AdministrativeAction;
        var value = IsVersion5 ? (byte)(isOfDisconnect ? ReasonCode.ServerUnavailable : code) : code switch
        {
            ReasonCode.UnsupportedProtocolVersion => 1,
            ReasonCode.ClientIdentifierNotValid => 2,
            ReasonCode.BadUserNameOrPassword => 4,
            ReasonCode.NotAuthorized => 5,
            ReasonCode.MalformedPacket or ReasonCode.ProtocolError or ReasonCode.TopicNameInvalid or ReasonCode.PacketTooLarge => 0,
            _ => 3,
        };
        if (value > 0)
        {
            Write(PacketType.ConnAck, [0, (byte)value], Describe(reason), []);
        }
    }

    public void Disconnect(ReasonCode code, string reason)
    {
        if (IsVersion5)
        {
            Write(PacketType.Disconnect, [(byte)code], Describe(reason), []);
        }
    }

    /// <summary>Writes PUBACK, PUBREC, PUBREL or PUBCOMP.</summary>
    public void Acknowledge(PacketType type, ushort packetId, ReasonCode code = ReasonCode.Success, string? reason = null)
    {
        if (IsVersion5 && code != ReasonCode.Success)
        {
            Write(type, [(byte)(packetId >> 8), (byte)packetId, (byte)code], Describe(wantsProblems ? reason : null), []);
            return;
        }

        var writer = Start(type, FixedHeader.FlagsOf(type), 2);
        writer.WriteUInt16(packetId);
        output.Advance(writer.Length);
    }

    /// <summary>Writes SUBACK or UNSUBACK.</summary>
    /// <param name="codes">A reason code for each filter. For a granted subscription, it is the QoS.</param>
    public void AcknowledgeFilters(PacketType type, ushort packetId, byte[] codes, string? reason) => Write(
        type, [(byte)(packetId >> 8), (byte)packetId], Describe(wantsProblems ? reason : null),
        IsVersion5 ? codes : type == PacketType.SubAck ? Array.ConvertAll(codes, static code => Math.Min(code, (byte)0x80)) : []);

    public void Pong() => output.Advance(Start(PacketType.PingResp, 0, 0).Length);

    /// <summary>Writes a PUBLISH packet, and returns its size; 0 if it exceeds the client's limit.</summary>
    /// <param name="forwarded">Encoded properties of the publisher.</param>
    public int Publish(
        in PublishHeader header, string topicText, ReadOnlySpan<byte> topic, ReadOnlySpan<byte> forwarded, uint? expiry,
        ReadOnlyMemory<byte> payload)
    {
        var ids = header.SubscriptionIds ?? [];
        var propertyBytes = forwarded.Length + (expiry is null ? 0 : 5);
        foreach (var id in ids)
        {
            propertyBytes += 1 + PacketBuffer.SizeOfVarInt(id);
        }

        var fixedBytes = (header.Qos > 0 ? 4L : 2L) + payload.Length;
        var alias = aliases?.GetValueOrDefault(topicText) ?? 0;
        if (alias > 0 && Fits(BodyBytes(fixedBytes, propertyBytes + 3)))
        {
            topic = [];
        }
        else if (alias == 0 && (aliases?.Count ?? 0) < maxAliases && topic.Length <= MaxAliasedBytes
            && Fits(BodyBytes(fixedBytes + topic.Length, propertyBytes + 3)))
        {
            alias = (aliases ??= [])[topicText] = aliases.Count + 1;
        }
        else
        {
            alias = 0;
        }

        propertyBytes += alias > 0 ? 3 : 0;
        var bodyBytes = BodyBytes(fixedBytes + topic.Length, propertyBytes);
        if (!Fits(bodyBytes))
        {
            return 0;
        }

        var sharing = payload.Length >= MinSharedBytes ? output as ISharingOutput : null;
        var flags = (header.IsDuplicate ? 8 : 0) | (header.Qos << 1) | (header.Retain ? 1 : 0);
        var writer = Start(PacketType.Publish, flags, (int)bodyBytes, sharing is null ? 0 : payload.Length);
        writer.WriteBinary(topic);
        if (header.Qos > 0)
        {
            writer.WriteUInt16(header.PacketId);
        }

        if (IsVersion5)
        {
            writer.WriteVarInt(propertyBytes);
            writer.WriteBytes(forwarded);
            WriteOwnProperties(ref writer, expiry, alias, ids);
        }

        writer.WriteBytes(sharing is null ? payload.Span : []);
        output.Advance(writer.Length);
        sharing?.Share(payload);
        return writer.Length + (sharing is null ? 0 : payload.Length);
    }

    private static void WriteOwnProperties(ref PacketBuffer writer, uint? expiry, int alias, int[] subscriptionIds)
    {
        if (expiry is { } seconds)
        {
            writer.WriteId(PropertyId.MessageExpiry);
            writer.WriteUInt32(seconds);
        }

        if (alias > 0)
        {
            writer.WriteId(PropertyId.TopicAlias);
            writer.WriteUInt16(alias);
        }

        foreach (var id in subscriptionIds)
        {
            writer.WriteId(PropertyId.SubscriptionId);
            writer.WriteVarInt(id);
        }
    }

    private static byte[] Describe(string? reason)
    {
        if (reason is null)
        {
            return [];
        }

        var text = Encoding.UTF8.GetBytes([.. reason.Take(MaxReasonLength).Select(static letter => char.IsControl(letter) ? ' ' : letter)]);
        return [(byte)PropertyId.ReasonString, (byte)(text.Length >> 8), (byte)text.Length, .. text];
    }

    private long BodyBytes(long otherBytes, int propertyBytes) =>
        otherBytes + (IsVersion5 ? PacketBuffer.SizeOfVarInt(propertyBytes) + propertyBytes : 0);

    private bool Fits(long bodyBytes) =>
        bodyBytes <= FixedHeader.MaxBodyBytes && 1 + PacketBuffer.SizeOfVarInt((int)bodyBytes) + bodyBytes <= maxPacketBytes;

    private PacketBuffer Start(PacketType type, int flags, int bodyBytes, int sharedBytes = 0)
    {
        var writer = new PacketBuffer(output.GetSpan(5 + bodyBytes - sharedBytes));
        LargestBytes = Math.Max(LargestBytes, bodyBytes);
        writer.WriteByte(((int)type << 4) | flags);
        writer.WriteVarInt(bodyBytes);
        written = (written.Packets + 1, written.Bytes + writer.Length + bodyBytes);
        return writer;
    }

    /// <summary>Leaves the properties out if the packet would be too large, and then the whole packet.</summary>
    private void Write(PacketType type, ReadOnlySpan<byte> start, ReadOnlySpan<byte> properties, ReadOnlySpan<byte> end)
    {
        properties = Fits(BodyBytes(start.Length + end.Length, properties.Length)) ? properties : [];
        if (BodyBytes(start.Length + end.Length, properties.Length) is var bodyBytes && Fits(bodyBytes))
        {
            var writer = Start(type, FixedHeader.FlagsOf(type), (int)bodyBytes);
            writer.WriteBytes(start);
            if (IsVersion5)
            {
                writer.WriteVarInt(properties.Length);
                writer.WriteBytes(properties);
            }

            writer.WriteBytes(end);
            output.Advance(writer.Length);
        }
    }
}
