using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class MalformedPacketTests(MqttClusters clusters) : RawTest(clusters.Single)
{
    [Theory]
    [InlineData("00 00")]
    [InlineData("F0 00")]
    [InlineData("20 02 0000")] // CONNACK
    [InlineData("90 03 0001 00")] // SUBACK
    [InlineData("D0 00")] // PINGRESP
    [InlineData("C1 00")]
    [InlineData("C0 01 00")]
    [InlineData("E0 01 00")] // DISCONNECT with a body
    [InlineData("E2 00")]
    [InlineData("36 05 0001 74 0001")] // QoS 3
    [InlineData("38 03 0001 74")] // DUP at QoS 0
    [InlineData("32 05 0001 74 0000")] // packet id 0
    [InlineData("30 02 0000")] // an empty topic
    [InlineData("30 03 0001 2B")]
    [InlineData("30 05 0003 612F23")]
    [InlineData("30 03 0001 00")]
    [InlineData("30 04 0002 C080")] // an overlong encoding
    [InlineData("30 03 0005 74")]
    [InlineData("30 80 80 80 80 01")]
    [InlineData("30 FF FF FF 7F")] // 256 MiB
    [InlineData("40 03 0001 00")]
    [InlineData("60 02 0001")] // PUBREL without its flag
    [InlineData("80 06 0001 0001 74 00")] // SUBSCRIBE without its flag
    [InlineData("82 02 0001")] // no filter
    [InlineData("82 06 0000 0001 74 00")]
    [InlineData("82 06 0001 0001 74 03")]
    [InlineData("82 06 0001 0001 74 04")] // reserved options
    [InlineData("82 05 0001 0000 00")] // an empty filter
    [InlineData("82 07 0001 0002 7423 00")] // t#
    [InlineData("82 08 0001 0003 232F74 00")] // #/t
    [InlineData("A0 05 0001 0001 74")]
    [InlineData("A2 02 0001")]
    public Task A_violation_closes_a_3_1_1_connection(string packet) => CheckAsync(4, packet, 0);

    [Theory]
    [InlineData("00 00", 0x81)]
    [InlineData("C1 00", 0x81)]
    [InlineData("C0 01 00", 0x81)]
    [InlineData("E1 00", 0x81)]
    [InlineData("20 03 000000", 0x82)] // CONNACK
    [InlineData("F0 02 18 00", 0x82)] // AUTH without a method in CONNECT
    [InlineData("36 06 0001 74 0001 00", 0x81)] // QoS 3
    [InlineData("32 06 0001 74 0000 00", 0x82)] // packet id 0
    [InlineData("30 03 0000 00", 0x82)] // neither a topic nor an alias
    [InlineData("30 04 0001 23 00", 0x90)] // a wildcard
    [InlineData("30 04 0001 00 00", 0x81)] // U+0000
    [InlineData("30 06 0003 EDA080 00", 0x81)] // a surrogate
    [InlineData("30 03 0001 74", 0x81)] // no property length
    [InlineData("30 04 0001 74 05", 0x81)]
    [InlineData("30 05 0001 74 8000", 0x81)] // a length that is not minimal
    [InlineData("30 08 0001 74 04 0100 0100", 0x82)] // a property twice
    [InlineData("30 06 0001 74 02 0102", 0x82)] // payload format 2
    [InlineData("30 06 0001 74 02 0B01", 0x82)] // a subscription identifier
    [InlineData("30 08 0001 74 04 08000123", 0x82)] // a wildcard in the response topic
    [InlineData("30 08 0001 74 04 030001FF", 0x81)] // ill-formed UTF-8 in the content type
    [InlineData("30 09 0001 74 05 1100000001", 0x81)] // a property of CONNECT
    [InlineData("30 07 0001 74 03 230000", 0x94)] // alias 0
    [InlineData("30 07 0001 74 03 23FFFF", 0x94)] // an alias above the maximum
    [InlineData("30 06 0000 03 230001", 0x82)] // an alias that is not set
    [InlineData("30 FF FF FF 7F", 0x95)]
    [InlineData("60 02 0001", 0x81)]
    [InlineData("82 03 0001 00", 0x82)] // no filter
    [InlineData("82 07 0001 00 0001 74 03", 0x82)] // QoS 3
    [InlineData("82 07 0001 00 0001 74 30", 0x82)] // Retain Handling 3
    [InlineData("82 07 0001 00 0001 74 40", 0x81)] // reserved options
    [InlineData("82 09 0001 02 0B00 0001 74 00", 0x82)] // subscription identifier 0
    [InlineData("82 0B 0001 04 0B01 0B02 0001 74 00", 0x82)]
    [InlineData("82 10 0001 00 000A 2473686172652F672F74 04", 0x82)] // No Local on $share/g/t
    [InlineData("A2 03 0001 00", 0x82)]
    [InlineData("E0 07 00 05 1100000001", 0x82)] // a Session Expiry Interval after 0
    public Task A_violation_closes_a_version_5_connection_with_its_code(string packet, int code) => CheckAsync(5, packet, code);

    [Theory]
    [InlineData("")]
    [InlineData("a#")]
    [InlineData("#/a")]
    [InlineData("a/+b")]
    [InlineData("$share/g")]
    [InlineData("$share/g/")]
    [InlineData("$share//a")]
    [InlineData("$share/+/a")]
    public async Task An_invalid_filter_gets_its_own_code_in_version_5(string filter)
    {
        var client = await ConnectAsync();

        var response = await client.CallAsync(client.EncodeSubscribe([(Topic, 2), (filter, 1), ($"{Topic}/+", 0)]), Kind.SubAck);

        Assert.Equal([2, 0x8F, 0], response.Rest);
    }

    /// <summary>The violation is an abnormal end, so that another client, which is unaffected, gets the will.</summary>
    private async Task CheckAsync(int version, string packet, int code)
    {
        var witness = await SubscriberAsync(Topic);
        var client = await ConnectAsync(new(version) { Will = new(Topic, "will") });

        await client.SendAsync(Hex(packet), new Message(Topic, "after").Encode(version));

        await client.ExpectClosedAsync(code);
        Assert.Equal("will", (await witness.ReceiveAsync()).Payload);
    }
}
