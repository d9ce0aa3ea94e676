using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorBroker.Network.Tls;

/// <summary>
/// Certificates that their issuers withdrew (RFC 5280, section 5), from a file that the operator gives, and whose signature is therefore not checked. .NET itself reads
/// such lists only where certificates say that they are, over the network.
/// </summary>
internal sealed class RevocationList
{
    private const string Label = "X509 CRL";

    /// <summary>Serial numbers by their issuers' names, both as hexadecimal digits.</summary>
    private readonly Dictionary<string, HashSet<string>> serials = [];

    private RevocationList()
    {
    }

    /// <summary>When the first list in the file is to be replaced by a newer one; null when none says so.</summary>
    public DateTimeOffset? NextUpdate { get; private set; }

    /// <exception cref="AsnContentException">It is no such list.</exception>
    public static RevocationList Parse(byte[] content)
    {
        var result = new RevocationList();
        if (!CertificateStores.IsPem(content))
        {
            result.Add(content);
            return result;
        }

        var text = Encoding.UTF8.GetString(content).AsSpan();
        while (PemEncoding.TryFind(text, out var fields))
        {
            if (text[fields.Label].SequenceEqual(Label))
            {
                result.Add(Convert.FromBase64String(text[fields.Base64Data].ToString()));
            }

            text = text[fields.Location.End..];
        }

        return result.serials.Count > 0 ? result : throw new AsnContentException($"it contains no \"{Label}\" block");
    }

    public bool Contains(X509Certificate2 certificate) =>
        serials.TryGetValue(Convert.ToHexString(certificate.IssuerName.RawData), out var withdrawn) && withdrawn.Contains(Convert.ToHexString(certificate.SerialNumberBytes.Span));

    private void Add(ReadOnlyMemory<byte> list)
    {
        var body = new AsnReader(list, AsnEncodingRules.BER).ReadSequence().ReadSequence();
        if (body.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
        {
            body.ReadInteger();
        }

        body.ReadSequence();
        var issuer = Convert.ToHexString(body.ReadEncodedValue().Span);
        if (!serials.TryGetValue(issuer, out var withdrawn))
        {
            serials.Add(issuer, withdrawn = []);
        }

        ReadTime(body);
        if (body.HasData && IsTime(body.PeekTag()) && ReadTime(body) is var next && !(next > NextUpdate))
        {
            NextUpdate = next;
        }

        if (body.HasData && body.PeekTag().HasSameClassAndValue(Asn1Tag.Sequence))
        {
            var entries = body.ReadSequence();
            while (entries.HasData)
            {
                withdrawn.Add(Convert.ToHexString(entries.ReadSequence().ReadIntegerBytes().Span));
            }
        }
    }

    private static bool IsTime(Asn1Tag tag) => tag.HasSameClassAndValue(Asn1Tag.UtcTime) || tag.HasSameClassAndValue(Asn1Tag.GeneralizedTime);

    private static DateTimeOffset ReadTime(AsnReader reader) =>
        reader.PeekTag().HasSameClassAndValue(Asn1Tag.UtcTime) ? reader.ReadUtcTime() : reader.ReadGeneralizedTime();
}
