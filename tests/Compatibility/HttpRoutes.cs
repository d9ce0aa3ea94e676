using System.Text.Json.Serialization.Metadata;
using ActorBroker.Http;
using ActorBroker.Http.Hosting;
using ActorBroker.Model.Options;
using ActorBroker.Services;

namespace ActorBroker.Compatibility;

/// <summary>Lists the routes of the HTTP API with their query parameters and the JSON fields of requests and responses.</summary>
internal static class HttpRoutes
{
    public static IEnumerable<string> Read() =>
        from service in ServiceCatalog.Of(new BrokerOptions())
        where service.Prefix is not null
        from route in new ServiceRouter(service.Name, ((IHttpService)service.Create(static () => null)).Routes).Routes
        from part in route.Query.Select(static name => $" query {name}")
            .Concat(Fields(route.Body?.Invoke(), " request ", []))
            .Concat(Fields(route.Response?.Invoke(), " response ", []))
            .Prepend("")
        select $"{route.Method} {service.Prefix}{route.Pattern}{part}";

    private static IEnumerable<string> Fields(JsonTypeInfo? type, string path, Type[] enclosing)
    {
        if (type is null || enclosing.Contains(type.Type))
        {
            return [];
        }

        return type.ElementType is { } element
            ? Fields(type.Options.GetTypeInfo(element), path, enclosing)
            : type.Properties.Where(static property => property.Get is not null).SelectMany(property =>
                Fields(type.Options.GetTypeInfo(property.PropertyType), $"{path}{property.Name}.", [.. enclosing, type.Type])
                    .Prepend(path + property.Name));
    }
}
