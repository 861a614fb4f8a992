# One image for replicas, front ends and commands. In a checkout of hearsay:
#
#   docker build -f deploy/Dockerfile -t hearsay .

FROM node:26-slim AS package
WORKDIR /source
COPY . .
RUN npm ci --ignore-scripts && npm pack && mv hearsay-*.tgz /hearsay.tgz

FROM node:26-slim
# The package comes by a mount, so no layer has it twice. Only --state postgres://… needs pg.
RUN --mount=from=package,source=/hearsay.tgz,target=/hearsay.tgz \
    npm install --global --ignore-scripts /hearsay.tgz pg@8.23.1 && npm cache clean --force \
    && install --directory --owner=node --group=node /data
# A service of your own: COPY --chown=node shopping-list /service, and --service /service/index.js
# If it has jobs, add --jobs /service/jobs.js
USER 1000:1000
WORKDIR /data
VOLUME /data
EXPOSE 7100 7200
ENTRYPOINT ["hearsay"]
CMD ["help"]
