using System.Xml.Linq;
using static ActorBroker.Azure.Tests.AzureCluster;

namespace ActorBroker.Azure.Tests.Administration;

/// <summary>Requests that the .NET SDK does not send: those of other SDKs, and bad ones.</summary>
[Collection(nameof(AzureClusters))]
public sealed class AtomRequestTests(AzureClusters clusters) : IDisposable
{
    private static readonly XNamespace Atom = "http://www.w3.org/2005/Atom";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly HttpClient http = clusters.Single.CreateHttp();
    private readonly string name = UniqueName();

    public void Dispose() => http.Dispose();

    [Theory]
    [InlineData("<LockDuration>60</LockDuration>", "ISO 8601")]
    [InlineData("<AutoDeleteOnIdle>-P99999999D</AutoDeleteOnIdle>", "ISO 8601")]
    [InlineData("<MaxDeliveryCount>99999999999</MaxDeliveryCount>", "whole number")]
    [InlineData("<Status>1</Status>", "ReceiveDisabled")]
    [InlineData("<IsAnonymousAccessible>true</IsAnonymousAccessible>", "only false")]
    [InlineData("<EnableTeleport>true</EnableTeleport>", "cannot have the setting 'EnableTeleport'")]
    [InlineData("<LockDuration>", "well-formed")]
    public async Task An_invalid_element_is_named_and_creates_nothing(string element, string error)
    {
        var (status, text) = await SendAsync($"PUT /{name}", Entry("Queue", element));

        Assert.Equal((400, "400"), (status, XElement.Parse(text).Element("Code")?.Value));
        Assert.Contains(error, XElement.Parse(text).Element("Detail")?.Value, StringComparison.Ordinal);
        Assert.Contains("Publicly Listed Services", (await SendAsync($"GET /{name}")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bodies_are_bounded_and_have_no_DTD()
    {
        var deep = string.Concat(Enumerable.Repeat("<a>", 5000).Concat(Enumerable.Repeat("</a>", 5000)));
        var entity = "<!DOCTYPE entry [<!ENTITY e \"text\">]>" + Entry("Queue", "<UserMetadata>&e;</UserMetadata>");

        await ExpectAsync(400, "DTD", $"PUT /{name}", entity);
        await ExpectAsync(400, "levels deep", $"PUT /{name}", Entry("Queue", deep));
        await ExpectAsync(413, "65536 bytes", $"PUT /{name}", Entry("Queue", new string(' ', 70_000)));
        await ExpectAsync(400, "Atom entry", $"PUT /{name}", "<QueueDescription/>");
        await ExpectAsync(400, "cannot be stored", $"PUT /{name}", Entry("Subscription", ""));
        await ExpectAsync(400, "must not be empty", $"PUT /{name}/%2F%2Fx", Entry("Queue", ""));
        await ExpectAsync(404, "\uFFFD", "DELETE /%01");
        await ExpectAsync(404, "could not be found", $"POST /{name}/messages", "text");
        await ExpectAsync(400, "over AMQP", $"POST /{name}/messages/head", "text");
        await ExpectAsync(400, "$top", "GET /$Resources/queues?$top=0");
    }

    [Fact]
    public async Task A_token_must_be_current_and_cover_the_entity_and_its_forwarding()
    {
        var (own, forwarding) =
            (CreateToken(name, Hour), Entry("Queue", $"<ForwardTo>sb://host/{await clusters.Single.CreateAsync()}</ForwardTo>"));

        await ExpectAsync(401, "OAUTHBEARER", $"GET /{name}", token: "Bearer x");
        await ExpectAsync(401, "ExpiredToken", $"GET /{name}", token: CreateToken("", -Hour));
        await ExpectAsync(401, "InvalidAudience", $"GET /{name}x", token: own);
        await ExpectAsync(401, "InvalidAudience", "GET /$Resources/queues", token: own);
        await ExpectAsync(401, "InvalidAudience", $"PUT /{name}", forwarding, own);

        http.DefaultRequestHeaders.Add("ServiceBusSupplementaryAuthorization", CreateToken("", Hour));
        await ExpectAsync(201, "<ForwardTo>sb://127.0.0.1:", $"PUT /{name}", forwarding, own);
    }

    [Fact]
    public async Task The_AMQP_port_has_no_other_route_and_the_console_s_port_has_not_this_API()
    {
        foreach (var path in (string[])["health/ready", "openapi.json", "api/v1/topics", "rabbitmq/api/queues"])
        {
            await ExpectAsync(401, "MissingToken", $"GET /{path}", token: "");
            await ExpectAsync(200, "Publicly Listed Services", $"GET /{path}");
        }

        Assert.DoesNotContain("<feed", (await SendAsync($"GET {clusters.Single.Kafka.Nodes[0].HttpAddress}$Resources/queues")).Text);
    }

    [Fact]
    public async Task The_spellings_of_the_Python_and_Java_SDKs_are_accepted()
    {
        const string Topic = "<DefaultMessageTimeToLive>PT256204778H48M5.4775807S</DefaultMessageTimeToLive>"
            + "<AutoDeleteOnIdle>P10675199DT2H48M5.477581S</AutoDeleteOnIdle><AuthorizationRules/><SizeInBytes>9</SizeInBytes>";
        const string Rule = "<Filter xmlns:x='http://www.w3.org/2001/XMLSchema-instance' x:type='CorrelationFilter'><To x:nil='true'/>"
            + "<Properties><KeyValueOfstringanyType><Key>k</Key><Value>v</Value></KeyValueOfstringanyType></Properties></Filter>";
        http.DefaultRequestHeaders.Host = "bus.shop.svc.cluster.local";

        await ExpectAsync(
            201, "<DefaultMessageTimeToLive>P10675199DT2H48M5.4775807S<", $"PUT /{name}%2Ft",
                "<?xml version='1.0' encoding='utf8'?>" + Entry("Topic", Topic));
        await ExpectAsync(201, $"/{name}/t/Subscriptions/s?api-version=", $"PUT /{name}%2Ft/subscriptions/s", Entry("Subscription", ""));
        await ExpectAsync(201, "i:type=\"d6p1:string\"", $"PUT /{name}%2Ft/subscriptions/s/rules/r", Entry("Rule", Rule));

        var first = XElement.Parse((await SendAsync($"GET /{name}/t/subscriptions/s/rules/?$top=1&api-version=2017-04")).Text);
        var next = new Uri((string)first.Elements(Atom + "link").ElementAt(1).Attribute("href")!);
        var second = XElement.Parse((await SendAsync($"GET {next.PathAndQuery}")).Text);
        Assert.Equal("?api-version=2017-04&$skip=1&$top=1", next.Query);
        Assert.Equal(
            ["$Default", "r"], new[] { first, second }.Elements(Atom + "entry").Elements(Atom + "title").Select(static one => one.Value));
        Assert.Single(second.Elements(Atom + "link"));
    }

    private static string Entry(string kind, string elements) =>
        $"<entry xmlns='{Atom}'><content type='application/xml'><{kind}Description "
        + $"xmlns='http://schemas.microsoft.com/netservices/2010/10/servicebus/connect'>{elements}</{kind}Description></content></entry>";

    private async Task ExpectAsync(int status, string text, string request, string? body = null, string? token = null)
    {
        var response = await SendAsync(request, body, token);
        Assert.True(response.Status == status && response.Text.Contains(text, StringComparison.Ordinal), $"{request}: {response}");
    }

    private async Task<(int Status, string Text)> SendAsync(string request, string? body = null, string? token = null)
    {
        using var message = new HttpRequestMessage(new(request.Split(' ')[0]), request.Split(' ')[1]);
        message.Content = body is null ? null : new StringContent(body);
        message.Headers.TryAddWithoutValidation("Authorization", token ?? CreateToken("", Hour));
        using var response = await http.SendAsync(message);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
