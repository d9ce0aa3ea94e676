using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorBroker.Network.Tls;

namespace ActorBroker.Network.Tests.Tls;

public sealed class DistinguishedNameTests
{
    /// <summary>Expected is what Java's <c>X500Principal.getName()</c> says, which is what rules for Kafka were written against.</summary>
    [Theory]
    [InlineData("CN=alice, O=Example, C=DE", "CN=alice,O=Example,C=DE")]
    [InlineData("CN=\"Smith, Alice\", O=A+B", "CN=Smith\\, Alice,O=A\\+B")]
    [InlineData("CN=alice, E=a@example.org", "CN=alice,1.2.840.113549.1.9.1=#160d61406578616d706c652e6f7267")]
    [InlineData("CN=\" a b \"", "CN=\\ a b\\ ")]
    [InlineData("CN=ä", "CN=ä")]
    public void Names_are_written_as_java_writes_them(string name, string expected) => Assert.Equal(expected, DistinguishedName.Format(new X500DistinguishedName(name)));

    [Theory]
    [InlineData(UniversalTagNumber.PrintableString, "*.svc_a@b&c", "CN=*.svc_a@b&c")]
    [InlineData(UniversalTagNumber.IA5String, "ä", "CN=ä")]
    [InlineData(UniversalTagNumber.GeneralString, "alice", "CN=alice")]
    [InlineData(UniversalTagNumber.NumericString, "1", "CN=#120131")]
    public void The_alphabet_of_a_string_type_is_not_enforced(UniversalTagNumber type, string value, string expected)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSetOf())
        using (writer.PushSequence())
        {
            writer.WriteObjectIdentifier("2.5.4.3");
            writer.WriteEncodedValue([(byte)type, (byte)Encoding.UTF8.GetByteCount(value), .. Encoding.UTF8.GetBytes(value)]);
        }

        Assert.Equal(expected, DistinguishedName.Format(new X500DistinguishedName(writer.Encode())));
    }
}
