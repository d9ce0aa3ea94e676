using System.Text;
using System.Xml;
using System.Xml.Linq;
using ActorBroker.Http;
using ActorBroker.Queues.Topology;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Azure.Administration.Atom;

/// <summary>Reads and writes the XML bodies. SDKs differ in their prefixes and namespaces, so a request is read by local names.</summary>
internal static class AtomXml
{
    private const int MaxBodyBytes = 64 << 10;
    private const int MaxDepth = 16;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private static readonly XmlReaderSettings ReaderSettings = new() { DtdProcessing = DtdProcessing.Prohibit, IgnoreComments = true };

    private static readonly XmlWriterSettings WriterSettings =
        new() { Encoding = Utf8, OmitXmlDeclaration = true, NewLineHandling = NewLineHandling.Entitize };

    public static XNamespace Feed { get; } = "http://www.w3.org/2005/Atom";

    public static XNamespace Bus { get; } = "http://schemas.microsoft.com/netservices/2010/10/servicebus/connect";

    public static XNamespace Instance { get; } = "http://www.w3.org/2001/XMLSchema-instance";

    /// <summary>Creates the content of an entry. The JavaScript SDK depends on the prefix <c>i</c>.</summary>
    public static XElement Description(string name, params object?[] content) =>
        new(Bus + name, new XAttribute("xmlns", Bus), new XAttribute(XNamespace.Xmlns + "i", Instance), content);

    public static string TimeOf(long ms) =>
        XmlConvert.ToString(DateTimeOffset.FromUnixTimeMilliseconds(ms).UtcDateTime, XmlDateTimeSerializationMode.Utc);

    /// <summary>Returns the children that have a value, which excludes those marked as nil.</summary>
    public static IEnumerable<XElement> Children(this XElement parent) =>
        parent.Elements().Where(static child => child.AttributeOf("nil") is not "true");

    public static XElement? Child(this XElement parent, string name) =>
        parent.Children().FirstOrDefault(child => child.Name.LocalName == name);

    /// <summary>Returns an element's type without its prefix; null if it has none.</summary>
    public static string? TypeName(this XElement element) => element.AttributeOf("type")?.Split(':')[^1];

    /// <summary>Returns the description in the request's Atom entry.</summary>
    /// <exception cref="QueueException">The body is too large, malformed or not such an entry.</exception>
    public static async Task<XElement> ReadDescriptionAsync(ServiceRequest request)
    {
        try
        {
            // Kestrel can skip a body that was rejected by its declared length, and so keep the connection.
            request.Http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize =
                request.Http.Request.ContentLength > MaxBodyBytes ? throw TooLarge() : MaxBodyBytes;

            // Python declares its encoding as "utf8", which an XmlReader on bytes rejects.
            var text = Utf8.GetString(await request.ReadBodyAsync()).TrimStart('\uFEFF');
            return Parse(text) is { Name.LocalName: "entry" } entry && entry.Child("content")?.Children().ToList() is [var description]
                ? description
                : throw QueueException.Invalid("The body must be an Atom entry with one description, such as a QueueDescription.");
        }
        catch (BadHttpRequestException error) when (error.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw TooLarge();
        }
        catch (Exception error) when (error is XmlException or DecoderFallbackException)
        {
            throw QueueException.Invalid($"The body must be well-formed XML in UTF-8, without a DTD: {error.Message}");
        }

        static QueueException TooLarge() => new(QueueError.TooLarge, $"The body is larger than {MaxBodyBytes} bytes.");
    }

    public static async Task WriteAsync(HttpResponse response, XElement root, string contentType)
    {
        // A rule that was added over AMQP, or a path in an error, can have characters that XML cannot represent.
        foreach (var text in root.DescendantNodes().OfType<XText>())
        {
            text.Value = string.Concat(text.Value.EnumerateRunes()
                .Select(static rune => rune.IsBmp && !XmlConvert.IsXmlChar((char)rune.Value) ? Rune.ReplacementChar : rune));
        }

        using var bytes = new MemoryStream();
        Save(root, bytes);
        (response.ContentType, response.ContentLength) = (contentType, bytes.Length);
        await response.Body.WriteAsync(bytes.GetBuffer().AsMemory(0, (int)bytes.Length));
    }

    private static string? AttributeOf(this XElement element, string name) =>
        element.Attributes().FirstOrDefault(attribute => !attribute.IsNamespaceDeclaration && attribute.Name.LocalName == name)?.Value;

    private static void Save(XElement root, Stream stream)
    {
        using var writer = XmlWriter.Create(stream, WriterSettings);
        root.Save(writer);
    }

    private static XElement Parse(string text)
    {
        using (var scan = XmlReader.Create(new StringReader(text), ReaderSettings))
        {
            while (scan.Read())
            {
                if (scan.Depth > MaxDepth)
                {
                    throw QueueException.Invalid($"The body is nested more than {MaxDepth} levels deep.");
                }
            }
        }

        using var reader = XmlReader.Create(new StringReader(text), ReaderSettings);
        return XElement.Load(reader);
    }
}
