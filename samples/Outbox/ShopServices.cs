using System.Text.Json;
using ActorBroker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Outbox;

public static class ShopServices
{
    public static void AddShop(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddDbContext<ShopContext>(options => options.UseNpgsql(configuration.GetConnectionString("Shop")));
        services.AddScoped<OrderDesk>();
        services.AddActorBrokerClient(configuration.GetSection("Kafka"));
        services.AddActorBrokerConsumer(options =>
            {
                options.GroupId = "shipping";
                options.Topics = ["order.events"];
            })
            .Handle<ShippingHandler, JsonElement>(RecordDeserializers.Json<JsonElement>());
    }
}
