using System.Globalization;
using System.Xml.Linq;
using ActorBroker.Http;
using ActorBroker.Queues.Topology;
using Microsoft.AspNetCore.Http;
using static ActorBroker.Azure.Administration.Atom.AtomXml;

namespace ActorBroker.Azure.Administration.Atom;

/// <summary>Wraps descriptions in the Atom entries and feeds that respond to one request.</summary>
internal sealed class AtomResponse(ServiceRequest request, long nowMs)
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 1000;

    private string Version => request.Http.Request.Query["api-version"] is [.., { Length: > 0 } given] ? given : "2021-05";

    /// <summary>Returns the URL by which a description refers to an entity.</summary>
    public string AddressOf(string path) => $"sb://{request.Http.Request.Host}{new PathString($"/{path}")}";

    /// <summary>Creates an entry. The JavaScript SDK takes the names from its id, and the others from its title.</summary>
    public XElement Entry(string path, string title, long createdMs, long updatedMs, XElement description) => new(
        Feed + "entry", new XElement(Feed + "id", UrlOf(path)), Title(title), new XElement(Feed + "published", TimeOf(createdMs)),
        new XElement(Feed + "updated", TimeOf(updatedMs)),
        new XElement(Feed + "author", new XElement(Feed + "name", request.Http.Request.Host.Host)),
        Link("self", UrlOf(path)), new XElement(Feed + "content", new XAttribute("type", "application/xml"), description));

    public Task WriteEntryAsync(XElement entry, bool isCreated = false)
    {
        request.Http.Response.StatusCode = isCreated ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        return WriteAsync(request.Http.Response, entry, "application/atom+xml;type=entry;charset=utf-8");
    }

    /// <summary>Writes the page that <c>$skip</c> and <c>$top</c> select.</summary>
    /// <exception cref="QueueException">A parameter is invalid.</exception>
    public async Task WritePageAsync<T>(string path, string title, IReadOnlyList<T> all, Func<T, Task<XElement>> toEntry)
    {
        var (skip, top) = (Parameter("$skip", min: 0) ?? 0, Math.Min(Parameter("$top", min: 1) ?? DefaultPageSize, MaxPageSize));
        var entries = await Task.WhenAll(all.Skip(skip).Take(top).Select(toEntry));

        // Python expects the next link to be the second, with all three parameters.
        await WriteFeedAsync(
            title, UrlOf(path), Link("self", $"{UrlOf(path)}&$skip={skip}&$top={top}"),
            all.Count - skip > top ? Link("next", $"{UrlOf(path)}&$skip={skip + top}&$top={top}") : null, entries);
    }

    /// <summary>Responds as Azure does for a missing queue or topic. The Go SDK recognizes the title.</summary>
    public Task WriteMissingAsync(string path) => WriteFeedAsync("Publicly Listed Services", UrlOf(path));

    private static XElement Title(string text) => new(Feed + "title", new XAttribute("type", "text"), text);

    private static XElement Link(string relation, string url) =>
        new(Feed + "link", new XAttribute("rel", relation), new XAttribute("href", url));

    private string UrlOf(string path) => $"{request.BaseUrl}{new PathString($"/{path}")}?api-version={Uri.EscapeDataString(Version)}";

    private Task WriteFeedAsync(string title, string id, params object?[] content) => WriteAsync(
        request.Http.Response,
        new(Feed + "feed", Title(title), new XElement(Feed + "id", id), new XElement(Feed + "updated", TimeOf(nowMs)), content),
        "application/atom+xml;type=feed;charset=utf-8");

    private int? Parameter(string name, int min) => request.Http.Request.Query[name] is not [.., var text] ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min ? number
        : throw QueueException.Invalid($"The parameter {name} must be a whole number of at least {min}.");
}
